/* The ring of samples, with a simulated clock. */
#include "../suite.h"
#include "api_common/samples.h"

#define HOUR_MS UINT64_C(3600000)

static struct samples all;
static struct counts counts;
static uint64_t now_ms;

struct service_load service_load(struct node *)
{
    return (struct service_load){.uptime_ms = now_ms};
}

START_TEST(the_last_hour_is_kept_in_order)
{
    all = (struct samples){};
    for (now_ms = 0; now_ms <= 10 * HOUR_MS; now_ms += 500)
        samples_add_if_due(&all, NULL, &counts, now_ms);
    ck_assert_uint_eq(samples_count(&all), SAMPLES_KEPT);
    for (unsigned i = 0; i < SAMPLES_KEPT; i++)
        ck_assert_uint_eq(samples_at(&all, i)->load.uptime_ms, 9 * HOUR_MS + (uint64_t)i * SAMPLE_INTERVAL_MS);
}
END_TEST

START_TEST(a_pause_leaves_a_gap)
{
    all = (struct samples){};
    samples_add_if_due(&all, NULL, &counts, 0);
    samples_add_if_due(&all, NULL, &counts, HOUR_MS);
    samples_add_if_due(&all, NULL, &counts, HOUR_MS + 1);
    ck_assert_uint_eq(samples_count(&all), 2);
}
END_TEST

TEST_MAIN("samples", the_last_hour_is_kept_in_order, a_pause_leaves_a_gap)
