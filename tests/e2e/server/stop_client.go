// For stop.sh: writes and watches with one client that has all endpoints, and repeats no call.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
)

const writers = 4

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatalln(err)
	}
	return result
}

func appendLine(path string, words ...any) {
	file := must(os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	defer file.Close()
	must(fmt.Fprintln(file, words...))
}

// The client is to resume a watch by itself, so its end counts as a failure.
func watch(client *clientv3.Client) {
	for next := int64(1); ; {
		var err error
		for response := range client.Watch(context.Background(), "w/", clientv3.WithPrefix(), clientv3.WithRev(next)) {
			err = response.Err()
			for _, event := range response.Events {
				appendLine("seen.go", string(event.Kv.Key))
				next = event.Kv.ModRevision + 1
			}
		}
		appendLine("failed.go", "w/", "the watch ended:", err)
	}
}

func write(client *clientv3.Client, number int) {
	for i := 0; ; i++ {
		if _, err := os.Stat("enough"); err == nil {
			return
		}
		key := fmt.Sprintf("w/go-%d-%d", number, i)
		if _, err := client.Put(context.Background(), key, "x"); err == nil {
			appendLine("acked.go", key)
		} else {
			appendLine("failed.go", key, err)
		}
		time.Sleep(time.Duration(rand.Intn(10)) * time.Millisecond)
	}
}

func main() {
	const cert = "raftd-cluster/client/cert.pem"
	files := transport.TLSInfo{TrustedCAFile: "raftd-cluster/ca.pem", CertFile: cert, KeyFile: cert}
	config := clientv3.Config{Endpoints: strings.Split(os.Args[1], ","), TLS: must(files.ClientConfig())}
	config.TLS.ServerName = "localhost"
	client := must(clientv3.New(config))

	var running sync.WaitGroup
	for number := 0; number < writers; number++ {
		running.Add(1)
		go func(number int) {
			defer running.Done()
			write(client, number)
		}(number)
	}
	go watch(client)
	running.Wait()
	appendLine("done.go")
	select {}
}
