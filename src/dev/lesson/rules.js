// The rules that the lesson cites, and their functions in src/raft.

/** @typedef {{section: string, file: string, name: string}} Rule */

/** @type {(section: string, file: string, name: string) => Rule} */
const paper = (section, file, name) => ({section: `Raft paper, ${section}`, file, name});
/** @type {(section: string, file: string, name: string) => Rule} */
const thesis = (section, file, name) => ({section: `Ongaro's dissertation, ${section}`, file, name});

export const RULES = {
  higherTerm: paper('§5.1: a higher term wins', 'core.c', 'of_our_term'),
  heartbeat: paper('§5.2: heartbeats', 'follower.c', 'follow'),
  timer: paper('§5.2: randomized election timeouts', 'core.c', 'timer_reset'),
  candidacy: paper('§5.2: starting an election', 'election.c', 'election_start'),
  majority: paper('§5.2: a majority of votes wins', 'election.c', 'election_count'),
  append: paper('§5.3: the leader appends', 'leader.c', 'raft_propose'),
  replicate: paper('§5.3: AppendEntries', 'progress.c', 'progress_message'),
  consistency: paper('§5.3: the consistency check', 'follower.c', 'holds_previous'),
  backUp: paper('§5.3: decreasing nextIndex', 'progress.c', 'progress_refused'),
  match: paper('figure 2: matchIndex and nextIndex', 'progress.c', 'progress_acked'),
  commit: paper('§5.3: a majority commits', 'leader.c', 'leader_advance'),
  truncate: paper('§5.3: conflicting entries are deleted', 'core.c', 'log_truncate'),
  vote: paper('§5.2 and §5.4.1: granting a vote', 'election.c', 'may_grant_vote'),
  ownTerm: paper('§5.4.2: committing entries from previous terms', 'leader.c', 'may_count_replicas'),
  durable: paper('figure 2: persist before responding', 'follower.c', 'follower_wrote'),
  followCommit: paper('figure 2: leaderCommit', 'follower.c', 'follow_commit'),
  configuration: thesis('§4.1: the latest configuration applies', 'config.c', 'config_adopt'),
  quorum: paper('§6, figure 10: two disjoint majorities', 'config.c', 'config_quorum'),
  oneAtATime: thesis('§4.1: one server at a time', 'config.c', 'majorities_overlap'),
  catchUp: thesis('§4.2.1: catching up new servers', 'progress.c', 'catch_up_round'),
  stepDown: thesis('§6.2: a leader without a majority steps down', 'leader.c', 'leader_tick'),
  preVote: thesis('§9.6: pre-vote', 'election.c', 'request_prevotes'),
};

/** @type {(rule: Rule) => Promise<string>} Its function in this build, with the comment above it. */
export async function sourceOf({file, name}) {
  const text = await fetch(file).then(response => response.text()).catch(() => '');
  const start = text.search(new RegExp(`^\\w.*\\b${name}\\(`, 'm'));
  return start < 0 ? '' : text.slice(text.lastIndexOf('\n\n', start) + 2, text.indexOf('\n}\n', start) + 2);
}
