// For go.sh: works with each recipe of clientv3 until the file "enough" exists, and adds a line to
// "acked.rounds" whenever all have made progress. A broken promise ends the program at once.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/clientv3/mirror"
	"go.etcd.io/etcd/pkg/transport"
)

const (
	rivals   = 3    // clients for each recipe
	accounts = 2500 // the mirror reads 1000 at a time
	active   = 8    // the accounts between which money moves
	balance  = 100
	rest     = 20 * time.Millisecond
)

var (
	ctx = context.Background()

	transfers, doubtful, locks, terms, observed, mirrored atomic.Int64
	lockHolders, leaders                                  atomic.Int64
	lastLock, lastTerm                                    atomic.Int64 // revisions
	enough                                                atomic.Bool
	workers                                               sync.WaitGroup
)

func require(holds bool, what ...any) {
	if !holds {
		log.Fatalln(append([]any{"broken:"}, what...)...)
	}
}

func must[T any](result T, err error) T {
	require(err == nil, err)
	return result
}

// repeat is for calls that are harmless to repeat, since a fault leaves their outcome unknown.
func repeat(call func() error) {
	for tries := 0; ; tries++ {
		err := call()
		if err == nil {
			return
		}
		require(tries < 1000, err)
		log.Println("again after:", err)
		time.Sleep(100 * time.Millisecond)
	}
}

func connect() *clientv3.Client {
	const directory = "raftd-cluster/recipes/"
	files := transport.TLSInfo{TrustedCAFile: directory + "ca.pem", CertFile: directory + "cert.pem", KeyFile: directory + "cert.pem"}
	config := clientv3.Config{Endpoints: strings.Split(os.Args[1], ",")}
	if strings.HasPrefix(os.Args[1], "https:") {
		config.TLS = must(files.ClientConfig())
		config.TLS.ServerName = "localhost"
	}
	return must(clientv3.New(config))
}

func work(step func()) {
	workers.Add(1)
	go func() {
		defer workers.Done()
		for !enough.Load() {
			step()
			time.Sleep(rest)
		}
	}()
}

func account(n int) string {
	return fmt.Sprintf("bank/%04d", n)
}

func add(stm concurrency.STM, key string, amount int) {
	stm.Put(key, strconv.Itoa(must(strconv.Atoi(stm.Get(key)))+amount))
}

func openBank(client *clientv3.Client) {
	must(client.Put(ctx, "transfers", "0"))
	for first := 0; first < accounts; first += 100 {
		var puts []clientv3.Op
		for n := first; n < first+100; n++ {
			puts = append(puts, clientv3.OpPut(account(n), strconv.Itoa(balance)))
		}
		must(client.Txn(ctx).Then(puts...).Commit())
	}
}

// The active accounts are spread over all pages of the mirror.
func transfer(client *clientv3.Client) {
	from, to := rand.Intn(active)*(accounts/active), rand.Intn(active)*(accounts/active)
	_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
		add(stm, account(from), -7)
		add(stm, account(to), 7)
		add(stm, "transfers", 1)
		return nil
	})
	if err == nil {
		transfers.Add(1)
	} else {
		log.Println("in doubt after:", err)
		doubtful.Add(1)
	}
}

// alone is the work of one who holds a lock or leads, by a key that was made at that revision.
func alone(present, last *atomic.Int64, revision int64) {
	require(present.Add(1) == 1, "two at a time")
	require(last.Swap(revision) <= revision, "out of turn at revision", revision)
	time.Sleep(rest)
	present.Add(-1)
}

func lock(session *concurrency.Session) {
	mutex := concurrency.NewMutex(session, "lock")
	repeat(func() error { return mutex.Lock(ctx) })
	var own *clientv3.GetResponse
	repeat(func() (err error) { own, err = session.Client().Get(ctx, mutex.Key()); return })
	require(own.Count == 1, "the holder has lost its key")
	alone(&lockHolders, &lastLock, own.Kvs[0].CreateRevision)
	repeat(func() error { return mutex.Unlock(ctx) })
	locks.Add(1)
}

func lead(session *concurrency.Session) {
	election := concurrency.NewElection(session, "election")
	repeat(func() error { return election.Campaign(ctx, "candidate") })
	key := election.Key()
	repeat(func() error { return election.Proclaim(ctx, key) })
	var leader *clientv3.GetResponse
	repeat(func() (err error) { leader, err = election.Leader(ctx); return })
	require(string(leader.Kvs[0].Value) == key, "another one leads:", leader.Kvs[0])
	alone(&leaders, &lastTerm, election.Rev())
	if election.Resign(ctx) != nil { // It forgets its key even then.
		repeat(func() error { _, err := session.Client().Delete(ctx, key); return err })
	}
	terms.Add(1)
}

// Observe ends when one of its reads fails.
func observe(session *concurrency.Session) {
	var last int64
	for !enough.Load() {
		for leader := range concurrency.NewElection(session, "election").Observe(ctx) {
			require(leader.Kvs[0].CreateRevision >= last, "an earlier leader is observed:", leader.Kvs[0])
			last = leader.Kvs[0].CreateRevision
			observed.Add(1)
		}
		time.Sleep(rest)
	}
}

func requireAllMoney(bank map[string]string) {
	sum := 0
	for n := 0; n < accounts; n++ {
		sum += must(strconv.Atoi(bank[account(n)]))
	}
	require(sum == accounts*balance, "the bank has", sum)
}

// copyBank follows the bank, with one watch for all faults, until that has the key "bank/closed".
func copyBank(client *clientv3.Client) map[string]string {
	bank := map[string]string{}
	syncer := mirror.NewSyncer(client, "bank/", 0)
	pages, failure := syncer.SyncBase(ctx)
	for page := range pages {
		for _, kv := range page.Kvs {
			bank[string(kv.Key)] = string(kv.Value)
		}
	}
	err := <-failure
	require(err == nil, err)
	requireAllMoney(bank)
	versions := map[string]int64{}
	for response := range syncer.SyncUpdates(ctx) {
		require(response.Err() == nil, response.Err())
		for _, event := range response.Events {
			key := string(event.Kv.Key)
			require(versions[key] == 0 || event.Kv.Version == versions[key]+1, "not the next change:", event.Kv)
			bank[key], versions[key] = string(event.Kv.Value), event.Kv.Version
		}
		requireAllMoney(bank)
		mirrored.Add(1)
		if bank["bank/closed"] != "" {
			break
		}
	}
	return bank
}

func reportRounds() {
	rounds := must(os.Create("acked.rounds"))
	for !enough.Load() {
		for _, count := range []*atomic.Int64{&transfers, &locks, &terms, &observed, &mirrored} {
			for before := count.Load(); count.Load() < before+rivals && !enough.Load(); time.Sleep(rest) {
				_, err := os.Stat("enough")
				enough.Store(err == nil)
			}
		}
		must(fmt.Fprintln(rounds, "round"))
	}
}

func main() {
	slow := must(strconv.Atoi(os.Getenv("SLOW")))
	rand.Seed(int64(must(strconv.Atoi(os.Getenv("SEED")))))
	time.AfterFunc(time.Duration(slow)*2*time.Minute, func() { require(false, "the time is over") })
	client := connect()
	openBank(client)
	var sessions []*concurrency.Session
	for n := 0; n < rivals; n++ {
		session := must(concurrency.NewSession(connect(), concurrency.WithTTL(3*slow)))
		sessions = append(sessions, session)
		work(func() { transfer(session.Client()) })
		work(func() { lock(session) })
		work(func() { lead(session) })
	}
	go observe(sessions[0])
	copied := make(chan map[string]string)
	go func() { copied <- copyBank(client) }()
	reportRounds()
	workers.Wait()

	must(client.Put(ctx, "bank/closed", "yes"))
	bank := map[string]string{}
	for _, kv := range must(client.Get(ctx, "bank/", clientv3.WithPrefix())).Kvs {
		bank[string(kv.Key)] = string(kv.Value)
	}
	requireAllMoney(bank)
	applied := int64(must(strconv.Atoi(string(must(client.Get(ctx, "transfers")).Kvs[0].Value))))
	require(transfers.Load() <= applied && applied <= transfers.Load()+doubtful.Load(), applied, "transfers")
	fmt.Println("passed STM:", applied, "transfers are applied,", transfers.Load(), "acknowledged,", doubtful.Load(), "in doubt")
	require(reflect.DeepEqual(<-copied, bank), "the mirror differs")
	fmt.Println("passed mirror: equal after", mirrored.Load(), "responses")
	for _, session := range sessions {
		require(must(client.TimeToLive(ctx, session.Lease())).TTL > 0, "a session has expired")
	}
	fmt.Println("passed Mutex:", locks.Load(), "holders, one at a time and in turn")
	fmt.Println("passed Election:", terms.Load(), "leaders, one at a time and in turn")
}
