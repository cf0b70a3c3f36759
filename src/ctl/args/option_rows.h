/* option_rows.h -- declares each option of raftctl, in the order of the help. A row is
 *
 *     OPTION(ID, KIND, DESTINATION, "name", "VALUE", further fields of struct ctl_option)
 *
 * A flag has no "VALUE". The file has no include guard, because each user defines OPTION to select
 * its columns: the rows become enum option_id, the table ctl_options, and the DESTINATION fields of
 * struct arguments. scripts/completion/generate.awk reads them as text. */

/* The global options, which every subcommand accepts. OPTION_VERSION is the last of them. */
OPTION(OPTION_SERVERS, KIND_TEXT, servers, "servers", "HOST:PORT,...", .text = "default: localhost:4001",
       .variable = "RAFTCTL_SERVERS", .default_text = "localhost")
OPTION(OPTION_TOKEN_FILE, KIND_TEXT, token_file, "token-file", "FILE", .text = "authenticate with this token",
       .variable = "RAFTCTL_TOKEN_FILE")
/* -user before the subcommand; see login.h. */
OPTION(OPTION_LOGIN, KIND_TEXT, login, "user", "NAME", .text = "log in as this user, with a password",
       .variable = "RAFTCTL_USER")
OPTION(OPTION_PASSWORD_FILE, KIND_TEXT, password_file, "password-file", "FILE", .text = "read the password from FILE",
       .variable = "RAFTCTL_PASSWORD_FILE")
OPTION(OPTION_CA, KIND_TEXT, ca_file, "ca", "FILE", .text = "use TLS and trust this CA", .variable = "RAFTCTL_CA")
OPTION(OPTION_CERT, KIND_TEXT, cert_file, "cert", "FILE", .text = "client certificate", .variable = "RAFTCTL_CERT")
OPTION(OPTION_KEY, KIND_TEXT, key_file, "key", "FILE", .text = "private key, if not in -cert",
       .variable = "RAFTCTL_KEY")
OPTION(OPTION_TIMEOUT, KIND_TIME, timeout_ms, "timeout", "TIME", .text = "how long to retry; default: 10s",
       .variable = "RAFTCTL_TIMEOUT", .default_text = "10s")
OPTION(OPTION_JSON, KIND_FLAG, json, "json", .text = "print JSON", .variable = "RAFTCTL_JSON")
OPTION(OPTION_HELP, KIND_FLAG, help, "help", .text = "print the usage, or the subcommand's help")
OPTION(OPTION_VERSION, KIND_FLAG, version, "version", .text = "print the version of raftctl")

/* The options that a subcommand accepts only if its row in raftctl.c lists them. */
OPTION(OPTION_PREFIX, KIND_TEXT, prefix, "prefix", "PREFIX", .text = "select the keys with this prefix")
OPTION(OPTION_OPTIONAL_PREFIX, KIND_LIST, optional_prefixes, "optional-prefix", "PREFIX",
       .text = "like -prefix, but it may have no keys")
OPTION(OPTION_ALL, KIND_FLAG, all, "all", .text = "select all keys")
OPTION(OPTION_AT, KIND_WHEN, at, "at", "WHEN", .text = "read at this revision or time")
OPTION(OPTION_TO, KIND_WHEN, to, "to", "WHEN", .text = "the revision or time to revert to")
OPTION(OPTION_STALE, KIND_FLAG, stale, "stale", .text = "read from one member; needs no quorum, may be stale")
OPTION(OPTION_FROM, KIND_TEXT, from, "from", "FILE", .text = "read from this backup instead of the cluster")
OPTION(OPTION_FORMAT, KIND_WORD, format, "format", "FORMAT", .text = "env, json, yaml, properties, consul or etcd",
       .choices = "env json yaml properties consul etcd")
OPTION(OPTION_DOCUMENT, KIND_NUMBER, document, "document", "N", .text = "the document to import; the first is 1")
OPTION(OPTION_GITIGNORE, KIND_FLAG, gitignore, "gitignore", .text = "skip the files that git ignores")
OPTION(OPTION_NO_GITIGNORE, KIND_FLAG, no_gitignore, "no-gitignore", .text = "include the files that git ignores")
OPTION(OPTION_EXCLUDE, KIND_LIST, excludes, "exclude", "GLOB", .text = "skip matching files or keys; repeatable")
OPTION(OPTION_INCLUDE_TTL, KIND_FLAG, include_ttl, "include-ttl", .text = "include keys that have a TTL or a lease")
OPTION(OPTION_SKIP_TTL, KIND_FLAG, skip_ttl, "skip-ttl", .text = "leave out keys that have a TTL or a lease")
OPTION(OPTION_ALLOW, KIND_LIST, allowed_names, "allow", "NAME",
       .text = "let a key set this reserved variable; repeatable")
OPTION(OPTION_KEEP_CASE, KIND_FLAG, keep_case, "keep-case", .text = "do not convert variable names to upper case")
OPTION(OPTION_SEPARATOR, KIND_SEPARATOR, separator, "separator", "TEXT",
       .text = "replace only / and : in names, by TEXT; .NET: __")
OPTION(OPTION_FOLLOW, KIND_FLAG, follow, "follow", .text = "keep the files current; run COMMAND after changes")
OPTION(OPTION_RESTART, KIND_FLAG, restart, "restart", .text = "restart the command when its variables change")
OPTION(OPTION_SPLAY, KIND_DELAY, splay_ms, "splay", "TIME", .text = "delay each change by a random time, up to TIME",
       .stage = STAGE_BEFORE_CLIENT)
OPTION(OPTION_PRUNE, KIND_FLAG, prune, "prune", .text = "delete the keys or files that the source lacks")
OPTION(OPTION_MISSING, KIND_FLAG, missing, "missing", .text = "restore only the keys that do not exist")
OPTION(OPTION_IGNORE_BACKUP_AUTH, KIND_FLAG, ignore_backup_auth, "ignore-backup-auth",
       .text = "restore into a cluster with weaker authentication")
OPTION(OPTION_IN_PARTS, KIND_FLAG, in_parts, "in-parts", .text = "split a change that is too large for one transaction")
OPTION(OPTION_TTL, KIND_TTL, ttl_ms, "ttl", "TIME", .text = "the TTL of the key, token or certificate",
       .stage = STAGE_BEFORE_CLIENT)
OPTION(OPTION_FAIR, KIND_FLAG, fair, "fair", .text = "wait for the lock in the order of arrival")
OPTION(OPTION_IF_ETAG, KIND_NUMBER, if_etag, "if-etag", "N", .text = "only if the key has this ETag")
OPTION(OPTION_IF_ABSENT, KIND_FLAG, if_absent, "if-absent", .text = "only if the key does not exist")
OPTION(OPTION_REVISION, KIND_NUMBER, revision, "revision", "N",
       .text = "select the changes, or the backup, of this revision")
OPTION(OPTION_SINCE, KIND_WHEN, since, "since", "WHEN", .text = "only changes after this revision or time")
OPTION(OPTION_UNTIL, KIND_WHEN, until, "until", "WHEN", .text = "only changes up to this revision or time")
/* -user after the subcommand. */
OPTION(OPTION_USER, KIND_WORD, user, "user", "USER", .text = "only changes made by this user")
OPTION(OPTION_KIND, KIND_WORD, kind, "kind", "KIND,...",
       .text = "only keys that were created, changed, deleted or expired", .choices = "created changed deleted expired")
OPTION(OPTION_BY, KIND_WORD, by, "by", "USER", .text = "undo only changes made by this user")
OPTION(OPTION_DIFF, KIND_FLAG, diff, "diff", .text = "show values, as lines that are removed and added")
OPTION(OPTION_SHOW_SECRETS, KIND_FLAG, show_secrets, "show-secrets",
       .text = "show values, and do not mask passwords and tokens")
OPTION(OPTION_LIMIT, KIND_NUMBER, limit, "limit", "N", .text = "maximum number of rows", .stage = STAGE_AFTER_CLIENT)
OPTION(OPTION_DEPTH, KIND_NUMBER, depth, "depth", "N", .text = "levels of directories to show; default: 1")
OPTION(OPTION_BEFORE, KIND_BEFORE, before, "before", "N", .text = "only changes or backups before this point")
OPTION(OPTION_SORT, KIND_TEXT, sort, "sort", "ORDER", .text = "sort by requests, bytes or time",
       .choices = "requests bytes time")
OPTION(OPTION_ONCE, KIND_FLAG, once, "once", .text = "print once, even on a terminal")
OPTION(OPTION_ROUND_TRIPS, KIND_FLAG, round_trips, "round-trips",
       .text = "show the round trip from the leader to each member")
OPTION(OPTION_OUT, KIND_TEXT, out, "out", "FILE", .text = "write the token to this new file")
OPTION(OPTION_LINES, KIND_FLAG, lines, "lines", .text = "write JSON Lines, which other tools can read")
OPTION(OPTION_KEYS_ONLY, KIND_FLAG, keys_only, "keys-only", .text = "leave out the users, roles and rate limits")
OPTION(OPTION_LIST, KIND_FLAG, list, "list", .text = "list the scheduled backups, or an archive's periods")
OPTION(OPTION_NOW, KIND_FLAG, now, "now", .text = "write a scheduled backup now, and wait for its upload")
OPTION(OPTION_ARCHIVE, KIND_WORD, archive, "archive", "DIR", .text = "use this archive instead of the cluster")
OPTION(OPTION_CLUSTER, KIND_NUMBER, cluster, "cluster", "ID", .text = "use only this cluster's files of the archive")
OPTION(OPTION_VERIFY, KIND_FLAG, verify, "verify", .text = "check every file, and prove every base")
OPTION(OPTION_EVERY, KIND_TIME, every_ms, "every", "TIME", .text = "close a file of changes after TIME; default: 1m")
OPTION(OPTION_KEEP, KIND_LONG_TIME, keep_ms, "keep", "TIME", .text = "keep every moment of this period; default: 30d")
OPTION(OPTION_COMMAND, KIND_WORD, upload_command, "command", "PROGRAM",
       .text = "run PROGRAM with each closed file, to upload it", .stage = STAGE_AFTER_CLIENT)
OPTION(OPTION_DIR, KIND_TEXT, dir, "dir", "DIR", .text = "the cluster directory; default: raftd-cluster")
OPTION(OPTION_ALIAS, KIND_TEXT, alias, "alias", "HOST,...", .text = "additional host names for the member certificates")
OPTION(OPTION_LEARNER, KIND_FLAG, learner, "learner", .text = "the new members join as learners (non-voting members)")
OPTION(OPTION_RCLONE_CONFIG, KIND_WORD, rclone_config, "rclone-config", "FILE",
       .text = "rclone's configuration for the uploads")
OPTION(OPTION_ARCHIVER, KIND_WORD, archive_host, "archiver", "HOST", .text = "run raftctl archive on this machine")
OPTION(OPTION_FINISH, KIND_FLAG, finish, "finish", .text = "revoke the old token")
OPTION(OPTION_CANCEL, KIND_FLAG, cancel, "cancel", .text = "revoke the new token instead")
OPTION(OPTION_NEW_PASSWORD_FILE, KIND_TEXT, new_password_file, "new-password-file", "FILE",
       .text = "read the new password from FILE; default: prompt")
OPTION(OPTION_REMOVE, KIND_FLAG, remove, "remove", .text = "remove the password")
OPTION(OPTION_REQUESTS, KIND_COUNT, requests, "requests", "N", .text = "requests per second; 0 means unlimited")
OPTION(OPTION_WRITE_BYTES, KIND_SIZE, write_bytes, "write-bytes", "SIZE",
       .text = "bytes written per second, such as 1M")
OPTION(OPTION_WATCHES, KIND_COUNT, watches, "watches", "N", .text = "maximum number of open watches")
OPTION(OPTION_WITH_PAUSE, KIND_FLAG, with_pause, "with-pause",
       .text = "with one or two voters, accept that the cluster pauses")
OPTION(OPTION_ERASE, KIND_FLAG, erase, "erase", .text = "also erase the old values from every member's files")
OPTION(OPTION_YES, KIND_FLAG, yes, "yes", .text = "do not ask for confirmation")
OPTION(OPTION_DRY_RUN, KIND_FLAG, dry_run, "dry-run", .text = "only show what would be done")
OPTION(OPTION_CHECK, KIND_FLAG, check, "check", .text = "change nothing, and exit with 1 if keys differ")
OPTION(OPTION_FORCE, KIND_FORCE, forced, "force", .text = "accept one problem; -force=NAME,... names several")
