/* fake_survey.h -- service_survey.h and service_leases.h for the tests of HTTP: the members of
 * fake_service.h give the responses that a test has set, and no question ever comes. */
#ifndef TESTS_API_FAKE_SURVEY_H
#define TESTS_API_FAKE_SURVEY_H

#include "server/service/service_survey.h"

/* `member`: 0 to 2. The text has to last; it is NULL unless the outcome is SURVEY_RESPONDED. */
void fake_survey_set(unsigned member, enum survey_outcome outcome, const char *text);

#endif
