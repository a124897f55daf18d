/* applications_test.c - the row of each stack, the summary of an incident, and
 * the advice to spread stacks. */
#include "test/unit/core/point/shop.h"

#define HAS(text, part) EQ_STR(strstr(text, part) ? (part) : (text), part)
#define APP(name) STACK(name, SERVICE(name, "db", name "_data", PROTECTED, "1"))
#define INIT                                                                   \
	"{\"Spec\":{\"Name\":\"shop_init\",\"Labels\":{\"" STACK_LABEL         \
	"\":\"shop\"},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"},"  \
	"\"RestartPolicy\":{\"Condition\":\"none\"}}}}"

static const char *
rows(struct shop *s)
{
	EQ(shop_ask(s, "GET /swarm/applications", NULL), 200);
	return s->answer;
}

static const char *
home(struct shop *s, const char *name)
{
	return arena_strdup(&s->arena, shop_volume(s, name)->node_id);
}

static void
move(struct shop *s, const char *name, const char *to)
{
	if (!str_eq(home(s, name), to))
		shop_do(s,
			arena_printf(&s->arena,
				     "POST /swarm/volumes/move?name=%s&to=%s",
				     name, to),
			NULL);
}

static const struct task *
init_task(struct shop *s)
{
	const struct service *init =
		state_named(s->c.state, OBJECT_SERVICE, "shop_init");

	return ct_task(&s->c, init->head.id, 1);
}

T(a_row_has_the_state_the_copies_and_the_worst_problem)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	HAS(rows(&s), "\"Name\":\"shop\",\"State\":\"running\"");
	HAS(s.answer, "\"Standby\":{\"Volumes\":1,");
	HAS(s.answer, "\"Problem\":\"\"");
	shop_lose(&s, home(&s, "shop_data"));
	shop_run(&s);
	HAS(rows(&s), "\"State\":\"down\",\"Health\":\"not running: db\"");
	HAS(s.answer, "\"Problem\":\"data-away\"");
	HAS(shop_problem(&s, "host-down")->effect, "Data unavailable: shop.");
}

T(a_finished_init_container_is_no_failure_but_a_failed_one_is)
{
	for (int fails = 0; fails < 2; fails++) {
		owned(shop_close) struct shop s;

		shop_open(&s);
		shop_do(&s, "POST /stacks/shop/deploy",
			STACK("shop", SHOP_DB("1") "," INIT));
		ct_reports(&s.c, init_task(&s),
			   fails ? TASK_FAILED : TASK_COMPLETE);
		shop_run(&s);
		HAS(rows(&s), fails ? "\"degraded\",\"Health\":\"not running: "
				      "init;"
				    : "; finished: init\"");
		shop_lose(&s,
			  shop_volume(&s, "shop_data")->standbys.v[0].node_id);
		EQ(shop_problem(&s, "host-down")->is_recovered, !fails);
	}
}

/* Records that the volume has failed over from the host so long ago. */
static void
note_loss(struct shop *s, const char *name, const char *from, int64_t age_s)
{
	struct volume_object *o = object_clone(shop_volume(s, name));

	o->loss = arena_alloc(object_arena(o), sizeof(*o->loss));
	*o->loss = (struct volume_news){ VOLUME_FAILED_OVER,
					 s->c.now.wall_ns - age_s * NS_PER_S,
					 from, .lost_ns = age_s * NS_PER_S };
	ct_put(&s->c, o, TX_ANY);
}

T(the_losses_of_one_host_are_one_incident)
{
	owned(shop_close) struct shop s;
	const struct problem *p;

	shop_open(&s);
	shop_do(&s, "POST /stacks/blog/deploy", APP("blog"));
	shop_do(&s, "POST /stacks/wiki/deploy", APP("wiki"));
	note_loss(&s, "blog_data", "gone", 20);
	note_loss(&s, "shop_data", "gone", 21);
	note_loss(&s, "wiki_data", "other", 22);
	p = shop_problem(&s, "data-failed-over");
	EQ_STR(p->effect, "All services are running. Writes lost (up to 21s): "
			  "blog, shop.");
	HAS(p->next, "--acknowledge gone");
	shop_do(&s, "POST /swarm/problems/acknowledge?name=gone", NULL);
	EQ_STR(shop_problem(&s, "data-failed-over")->name, "wiki_data");
	shop_do(&s, "POST /swarm/problems/acknowledge?name=wiki", NULL);
	OK(shop_problem(&s, "data-failed-over") == NULL);
}

T(stacks_that_share_one_host_are_advised_to_spread)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	OK(strstr(rows(&s), "Advice") == NULL);
	shop_do(&s, "POST /stacks/blog/deploy", APP("blog"));
	move(&s, "blog_data", "node1");
	move(&s, "shop_data", "node1");
	HAS(rows(&s), "has the data of 2 of 2 stacks");
	HAS(s.answer, "swarm stack gather --on node2 blog\"");
	move(&s, "blog_data", "node2");
	OK(strstr(rows(&s), "Advice") == NULL);
}
