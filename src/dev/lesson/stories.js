// The five guided stories. Each acts on the real members, and finds its moments among their steps.
import {entries} from './narration.js';
import {RULES} from './rules.js';
import {command, majorityOf, nameOf, termAt, voterCount} from './timeline.js';

/**
 * @typedef {import('./story_run.js').StoryRun} StoryRun
 * @typedef {import('./timeline.js').Input} Input
 * @typedef {import('./timeline.js').Message} Message
 * @typedef {(step: Input) => unknown} Test
 */

/** @type {(names: string[]) => string} */
const both = ([one, other]) => `@${one} and @${other}`;
/** @type {(member: string, type: string, test?: (m: Message, to: string) => unknown) => Test} '': any member. */
const sends = (member, type, test = () => true) => ({member: sender, verb, message: m, scene}) =>
  verb === 'sending' && m?.type === type && (!member || sender === member) && test(m, nameOf(scene, m.to));
/** @type {(member: string, index: number) => Test} */
const commits = (member, index) => s => s.member === member && s.state.commit >= index;
/** @type {Test} A new leader has committed an entry of its own term. */
const takesOffice = ({before, state}) => state.role === 'leader' && termAt(state, state.commit) === state.term &&
  termAt(before, before.commit) !== state.term;

/** @param {number} failed The terms that have passed without a leader. */
function failedAttempts(failed) {
  if (failed === 0) return '';
  const attempts = failed === 1 ? 'The first attempt has' : `${failed} attempts have`;
  return `${attempts} failed, which happens when two candidates split the votes. Now `;
}

/** @param {StoryRun} run */
async function election(run) {
  const {leader, followers, state} = await run.settle();
  await run.tell(await run.next(sends(leader, 'append')), RULES.heartbeat, 'Heartbeats keep the leader in office',
    `Raft divides time into numbered terms, each with at most one leader. @${leader} leads term ${state.term}. The ` +
    'arc around each follower is its election timer, which every heartbeat resets before it can expire.');
  await run.tell(await run.act(`kill ${leader}`, 'exit'), RULES.timer, 'The leader crashes',
    `@${leader} has been killed with SIGKILL, so the timers of ${both(followers)} will run down. Each timeout is ` +
    'random, which makes it unlikely that two members start an election at the same time.');
  const committed = await run.next(takesOffice), winner = committed.member, {term} = committed.state;
  const timeout = await run.next(sends('', 'vote', m => m.pre));
  await run.tell(timeout, RULES.preVote, 'A timer expires',
    `@${timeout.member} first asks whether the others would vote for it. This pre-vote changes no term, so a ` +
    'member that has merely lost its own connection cannot disturb a healthy cluster.');
  const split = failedAttempts(term - state.term - 1);
  await run.tell(await run.next(sends(winner, 'vote', m => !m.pre && m.term === term)), RULES.candidacy,
    'A new term begins', `${split}@${winner} has a majority of pre-votes. It starts term ${term}, votes for ` +
    'itself, saves both to disk, and requests votes.');
  const vote = await run.next(sends('', 'voted', m => m.ok && !m.pre && m.term === term));
  await run.tell(vote, RULES.vote, 'One vote per term',
    `@${vote.member} grants its vote, because it has not yet voted in term ${term} and the log of @${winner} is at ` +
    'least as up to date as its own. The second condition ensures that a leader has every committed entry.');
  await run.tell(await run.next(s => s.member === winner && s.state.role === 'leader'), RULES.majority,
    'A majority elects the leader', `@${winner} has two of three votes. Any two majorities share a member, and a ` +
    `member votes only once, so term ${term} cannot have a second leader.`);
  await run.tell(committed, RULES.ownTerm, 'The leader commits an empty entry',
    `A leader counts replicas only for entries of its own term. @${winner} has therefore appended an empty entry; ` +
    'committing it also commits all earlier entries.');
  await run.act(`start ${leader}`, 'start');
  await run.tell(await run.next(s => s.member === leader && s.state.term >= term), RULES.higherTerm,
    'The old leader returns', `@${leader} has restarted as a follower in term ${state.term}. It adopts the higher ` +
    'term from the first message that it receives. No further election is needed.');
}

/** @param {StoryRun} run */
async function write(run) {
  const {leader, followers} = await run.settle();
  await run.command(`write ${leader}`);
  const proposal = await run.next(s => s.entry === 'command'), index = proposal.state.last;
  await run.tell(proposal, RULES.append, 'The leader appends an entry',
    `A client has sent a write to @${leader}, which appends it to its log as entry ${index}. The entry is dashed ` +
    'because it is not committed: a crash could still lose it. The client waits.');
  await run.tell(await run.next(sends(leader, 'append', m => m.index + m.count >= index)), RULES.replicate,
    'The entry is replicated', `@${leader} sends the entry to ${both(followers)} while it writes the entry to its ` +
    `own disk. The message also identifies the preceding entry, ${index - 1}, by index and term.`);
  const stored = await run.next(s => s.member !== leader && s.state.last >= index);
  await run.tell(stored, RULES.consistency, 'A follower checks its log',
    `@${stored.member} has that preceding entry, so it appends entry ${index}. Every append is checked in this way. ` +
    'Two logs that share an entry are therefore identical up to that entry.');
  const acknowledged = await run.next(sends('', 'appended', m => m.ok && m.index >= index));
  await run.tell(acknowledged, RULES.durable, 'The follower acknowledges',
    `@${acknowledged.member} acknowledges entry ${index} only after flushing it to disk, so the acknowledgement ` +
    'remains true after a power failure.');
  await run.tell(await run.next(commits(leader, index)), RULES.commit, 'A majority commits the entry',
    `Entry ${index} belongs to the current term and is on two of three disks, so every future leader will have it. ` +
    `@${leader} commits it, applies it to the store, and responds to the client without waiting for the third member.`);
  await run.tell(await run.next(s => s.scene.members.every(m => m.state && m.state.commit >= index)),
    RULES.followCommit, 'The followers learn of the commit', 'The next message from the leader has carried the new ' +
    'commit index. The followers now apply the entry, too. All members apply the same entries in the same order.');
}

/** @param {StoryRun} run */
async function catchUp(run) {
  const {leader, followers: [other, late], state} = await run.settle();
  await run.tell(await run.act(`cut ${leader} ${late}`, 'cut'), RULES.commit, 'A follower is cut off',
    `Messages between @${leader} and @${late} are now lost. @${leader} and @${other} still form a majority, so the ` +
    'cluster remains available.');
  for (let i = 0; i < 3; i++) await run.command(`write ${leader}`);
  const committed = await run.next(commits(leader, state.last + 3)), last = committed.state.commit;
  await run.tell(committed, RULES.match, 'Three writes are committed without it',
    `@${late} lacks ${entries(state.last + 1, last)}. The leader keeps two positions for each follower: the last ` +
    'entry known to be replicated (● matchIndex), and the next entry to send (▲ nextIndex). Unlike the paper, ' +
    'raftd advances nextIndex as soon as it sends an entry, so that several can be in transit.');
  await run.act(`restore ${leader} ${late}`, 'restore');
  const missing = await run.next(s => s.member === late && s.events.missing);
  await run.tell(await run.next(sends(late, 'appended', m => !m.ok)), RULES.consistency, 'The follower finds a gap',
    `The link has been restored. The next message from @${leader} named entry ${missing.events.missing} as the ` +
    `preceding entry, but the log of @${late} ends at ${missing.state.last}, so @${late} rejects the message.`);
  await run.tell(await run.next(sends(leader, 'append', (m, to) => to === late && m.count > 0)), RULES.backUp,
    'The leader goes back', `@${leader} lowers nextIndex (▲) and sends the missing entries. The rejection said ` +
    'where the logs may match, so one round trip is enough.');
  await run.tell(await run.next(s => s.member === leader && s.state.config.every(p => (p.match ?? last) >= last)),
    RULES.match, 'The follower has caught up', `@${late} has stored the entries, and matchIndex (●) has advanced. ` +
    'There is no separate recovery protocol: ordinary replication has repaired the log.');
}

/** @param {StoryRun} run */
async function partition(run) {
  const {leader, followers, state} = await run.settle();
  await run.act(`cut ${leader} ${followers[0]}`, 'cut');
  const isolated = await run.act(`cut ${leader} ${followers[1]}`, 'cut');
  const writes = Promise.all([command(`write ${leader}`), command(`write ${leader}`)]);
  await run.tell(isolated, RULES.heartbeat, 'The leader is partitioned',
    `Both links of @${leader} are cut, so its heartbeats are lost. @${leader} cannot know that yet, and clients can ` +
    'still reach it.');
  const appended = await run.next(s => s.member === leader && s.state.last >= state.last + 2);
  await run.tell(appended, RULES.commit, 'It appends writes, but cannot commit them',
    `Two clients write to @${leader}, which appends ${entries(state.last + 1, appended.state.last)}. Without a ` +
    'majority the entries stay uncommitted, and neither write is acknowledged.');
  await run.tell(await run.next(s => s.member === leader && s.state.role !== 'leader'), RULES.stepDown,
    'The leader steps down', `No majority has responded for an election timeout, so @${leader} steps down and its ` +
    'clients can try another member. The uncommitted entries remain in its log.');
  const elected = await run.next(takesOffice), winner = elected.member, {term, commit} = elected.state;
  await run.tell(elected, RULES.majority, 'The majority continues',
    `${both(followers)} have elected @${winner} for term ${term}. The logs now conflict: at index ${commit}, ` +
    `@${winner} has committed an entry of term ${term}, whereas @${leader} has an entry of term ${state.term}.`);
  await writes; // A write that is still pending would be redirected to the new leader.
  for (const follower of followers) await run.act(`restore ${leader} ${follower}`, 'restore');
  const truncated = await run.next(s => s.member === leader && s.events.truncated);
  await run.tell(await run.lastBefore(truncated, sends(winner, 'append', (m, to) => to === leader && m.count > 0)),
    RULES.higherTerm, 'The partition ends', `The links have been restored. Term ${term} is higher than term ` +
    `${state.term}, so @${leader} must follow @${winner}, which sends its own entry ${commit}.`);
  await run.tell(truncated, RULES.truncate, 'The uncommitted entries are deleted',
    `@${leader} has deleted its ${entries(truncated.events.truncated, truncated.before.last)} and taken the ` +
    "leader's entry instead. Both clients received an error, so no acknowledged write was lost.");
}

/** @param {StoryRun} run */
async function newMember(run) {
  const {start, leader} = await run.settle();
  await run.tell(start, RULES.quorum, 'Three voters, a majority of two',
    'The configuration lists the voters. Members cannot all switch to a new configuration at the same instant, so ' +
    'a careless change could create two separate majorities, and two leaders.');
  await run.act('add d', 'start');
  const added = await run.next(s => s.entry === 'configuration');
  await run.tell(added, RULES.configuration, 'The change is a log entry',
    `@d has asked to join, and @${leader} appends a new configuration as entry ${added.state.last}. It adds @d as a ` +
    'learner, which receives the log but has no vote. The majority is still two.');
  await run.tell(await run.next(s => s.member === 'd' && s.state.last >= added.state.last), RULES.catchUp,
    'The learner catches up', '@d started with an empty log and has now received the existing data. That can take ' +
    'a long time in a large cluster, but a learner does not count towards the majority, so no write waits for it.');
  const promoted = await run.next(s => s.entry === 'configuration' && voterCount(s.state) === 4);
  await run.tell(promoted, RULES.oneAtATime, 'The learner becomes a voter',
    `Entry ${promoted.state.last} makes @d a voter. Only one voter is added at a time, so every old majority (two ` +
    'of three) shares a member with every new majority (three of four).');
  await run.tell(await run.next(commits(leader, promoted.state.last)), RULES.configuration, 'The new majority commits',
    `A configuration applies as soon as it is in the log, so this entry already needed ${majorityOf(promoted.state)} ` +
    'of 4 voters. Four voters still tolerate only one failure; five tolerate two.');
}

/** @typedef {{title: string, perform: (run: StoryRun) => Promise<void>}} Story */

/** @type {Story[]} */
export const STORIES = [
  {title: 'Election', perform: election},
  {title: 'Write', perform: write},
  {title: 'Catching up', perform: catchUp},
  {title: 'Partition', perform: partition},
  {title: 'New member', perform: newMember},
];
