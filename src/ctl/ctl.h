/* ctl.h -- the context of one run of raftctl(1), and the entry points of its subcommands.
 *
 * raftctl has one thread and runs one subcommand. A function that encounters an error which must be
 * reported to the user prints the error and exits, with a status from exit_status.h. */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include "ctl/args/arguments.h"
#include "ctl/client/client.h"

struct ctl {
    struct arguments args; /* the parsed command line */
    struct client client;  /* sends requests to the cluster */
};

/* Each of these functions runs one subcommand, and returns the exit status. The options and the
 * number of operands have already been checked against the subcommand's row in raftctl.c. */
int run_status(struct ctl *ctl);        /* status.c */
int run_info(struct ctl *ctl);          /* info.c */
int run_metrics(struct ctl *ctl);       /* info.c */
int run_ready(struct ctl *ctl);         /* ready.c */
int run_top(struct ctl *ctl);           /* top.c */
int run_get(struct ctl *ctl);           /* keys.c */
int run_get_prefix(struct ctl *ctl);    /* prefix.c */
int run_del_prefix(struct ctl *ctl);    /* prefix.c */
int run_put(struct ctl *ctl);           /* keys.c */
int run_increment(struct ctl *ctl);     /* increment.c */
int run_del(struct ctl *ctl);           /* keys.c */
int run_cp(struct ctl *ctl);            /* copy.c */
int run_mv(struct ctl *ctl);            /* copy.c */
int run_ls(struct ctl *ctl);            /* keys.c */
int run_du(struct ctl *ctl);            /* du.c */
int run_ttl(struct ctl *ctl);           /* ttl.c */
int run_import(struct ctl *ctl);        /* import.c */
int run_history(struct ctl *ctl);       /* history.c */
int run_undo_revision(struct ctl *ctl); /* undo.c */
int run_undo_prefix(struct ctl *ctl);   /* undo.c */
int run_compact(struct ctl *ctl);       /* compact.c */
int run_watch(struct ctl *ctl);         /* watch.c */
int run_program(struct ctl *ctl);       /* run.c */
int run_lock(struct ctl *ctl);          /* lock.c */
int run_members(struct ctl *ctl);       /* members.c */
int run_members_list(struct ctl *ctl);  /* members.c */
int run_reconfigure(struct ctl *ctl);   /* members.c */
int run_can_stop(struct ctl *ctl);      /* can_stop.c */
int run_user_list(struct ctl *ctl);     /* user_list.c */
int run_user_add(struct ctl *ctl);      /* user.c */
int run_user_change(struct ctl *ctl);   /* user.c */
int run_user_rotate(struct ctl *ctl);   /* user.c */
int run_user_limit(struct ctl *ctl);    /* user.c */
int run_user_passwd(struct ctl *ctl);   /* user_passwd.c */
int run_auth_enable(struct ctl *ctl);   /* user.c */
int run_auth_disable(struct ctl *ctl);  /* user.c */
int run_auth_status(struct ctl *ctl);   /* user.c */
int run_backup(struct ctl *ctl);        /* backup.c */
int run_backup_list(struct ctl *ctl);   /* scheduled.c */
int run_backup_now(struct ctl *ctl);    /* backup_now.c */
int run_backup_verify(struct ctl *ctl); /* verify.c */
int run_archive(struct ctl *ctl);       /* archive.c */
int run_restore(struct ctl *ctl);       /* restore.c */
int run_restore_part(struct ctl *ctl);  /* restore.c */
int run_export(struct ctl *ctl);        /* export.c */
int run_apply(struct ctl *ctl);         /* apply.c */
int run_token(struct ctl *ctl);         /* new_token.c */
int run_init(struct ctl *ctl);          /* init.c */
int run_init_add(struct ctl *ctl);      /* init.c */
int run_init_remove(struct ctl *ctl);   /* init.c */
int run_init_client(struct ctl *ctl);   /* init.c */
int run_init_offsite(struct ctl *ctl);  /* init_offsite.c */
int run_init_renew(struct ctl *ctl);    /* init.c */
int run_init_rotate(struct ctl *ctl);   /* init_rotate.c */

#endif
