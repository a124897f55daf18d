/* cuts_test.c - which errors of a server count as requests that were cut. */
#include "core/proxy/cuts.h"

#include "test/t.h"

/* Returns the number of requests that are reported after this count. */
static uint64_t
count(struct cuts *c, const char *lines)
{
	owned(arena_fini) struct arena a = { 0 };
	struct proxy_news news = { 0 };
	struct stats all;

	OK(stats_read(arena_printf(&a,
				   "# "
				   "pxname,svname,stot,scur,hrsp_2xx,eresp,srv_"
				   "abrt,\n%s\n",
				   lines),
		      &a, &all));
	cuts_count(c, all);
	cuts_describe(c, &a, &news);
	OK(news.cuts.count <= 1);
	if (news.cuts.count == 0)
		return 0;
	EQ_STR(news.cuts.v[0].task_id, "task");
	return news.cuts.v[0].count;
}

T(only_errors_during_a_planned_stop_count)
{
	owned(arena_fini) struct arena a = { 0 };
	struct proxy_drain drain = { "task", .server = "old" };
	const struct proxy_table t = { .draining = { &drain, 1 } };
	struct cuts c = { 0 };

	cuts_watch(&c, &t, "web/crashed");
	EQ(cuts_sections(&c, &a).count, 0);
	cuts_watch(&c, &t, "web/old");
	EQ_STR(cuts_sections(&c, &a).v[0], "web");
	EQ(count(&c, "web,old,9,5,2,4,0,\nweb,crashed,9,5,0,1,0,\n"), 0);
	EQ(count(&c, "web,old,9,3,4,4,0,\n"), 0);
	/* One response is aborted, and two failures are counted twice. */
	EQ(count(&c, "web,old,9,0,5,9,1,\nweb,crashed,9,0,0,5,0,\n"), 3);
	EQ(count(&c, "web,BACKEND,9,9,9,9,9,\n"),
	   3); /* the server was deleted */
	EQ(cuts_sections(&c, &a).count, 0);
	for (int i = 0; i < 2 * CUTS_MAX; i++) {
		cuts_watch(&c, &t, "web/old");
		EQ(count(&c, "api,old,1,1,1,1,1,\n"), 3);
	}
	cuts_fini(&c);
}
