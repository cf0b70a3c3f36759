/* survey.h -- reads what a plan (plan.h) needs from the data directory, and explains the plan. */
#ifndef CMD_START_SURVEY_H
#define CMD_START_SURVEY_H

#include "base/err.h"
#include "base/options.h"
#include "cmd/as_etcd/member_dir.h"

struct start_survey {
    struct member_dir dir;      /* it includes the facts for step 1 */
    struct start_member member; /* of dir.source; its `lacks_auth` is not set */
    struct identity identity;   /* of dir.source, or zeroed */
    /* These are false unless the server is started as etcd. */
    bool expects_data; /* --initial-cluster is ignored, so the start must never bootstrap */
    bool is_imported;  /* the data comes from etcd's own directory */
    /* Release 0.5.0 has served the data. It refused some clients whom etcd admits, and an upgrade
     * must not let them in. */
    bool predates_marker;
};

/* Fills *s, and changes no file. Of *o, it needs only the directory and `has_force_flag`. A
 * directory that cannot be opened counts as a member's, and the start reports the error. */
void start_survey_read(struct start_survey *s, const struct options *o);
struct start_plan start_survey_plan(const struct start_survey *s, const struct options *o);
/* Reads the member again, from a directory on which steps 1 and 2 have been carried out, and
 * returns the rest of the plan. */
struct start_plan start_survey_replan(struct start_survey *s, const struct datadir *d, const struct options *o);
/* Describes the data with which a member begins after its raftd-data was missing. */
const char *start_survey_describe_substitute(const struct start_survey *s);
/* Describes the plan's action in *text. Returns an error if it is a refusal. */
enum err start_survey_explain(const struct start_survey *s, const struct options *o, struct start_plan p,
                              struct why *text);

#endif
