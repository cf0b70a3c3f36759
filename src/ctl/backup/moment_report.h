/* moment_report.h -- explains on standard error why an archive does not provide a moment, or what
 * else the user may have meant. Each message names the options to try instead. */
#ifndef CTL_BACKUP_MOMENT_REPORT_H
#define CTL_BACKUP_MOMENT_REPORT_H

#include <stdint.h>

#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/moment.h"

/* The refusals. */
void moment_report_absence(const struct catalogue *c, struct moment wanted, const struct moment_choice *choice);
void moment_report_rivals(const struct catalogue *c, const struct periods *periods, struct moment wanted);
void moment_report_doubt(const struct catalogue *c, struct moment wanted, const struct period *p);

/* These print a warning only if the archive has such an alternative to `chosen`. */
void moment_report_other_cluster(const struct periods *periods, const struct period *chosen);
void moment_report_rollback(const struct periods *periods, const struct period *chosen, uint64_t revision);

#endif
