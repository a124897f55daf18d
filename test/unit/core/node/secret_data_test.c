/* secret_data_test.c - nodes get the contents of secrets and configs that their
 * tasks name, and no others. */
#include "core/model/secret_data.h"
#include "test/unit/core/node/asks.h"

#define SECRET_ID "secretcontent000000000001"
#define TASK_ID "taskthatusesit00000000001"

static struct state *
leader_state(void)
{
	for (size_t i = 0; i < HOSTS_MAX; i++)
		if (hosts[i].node != NULL && node_is_leader(hosts[i].node))
			return hosts[i].node->state;
	OK(!"there is a leader");
	return NULL;
}

static void
load_content(size_t len)
{
	struct content *c = object_new(OBJECT_CONTENT);
	struct arena *a = object_arena(c);
	uint8_t *p = arena_alloc(a, len);

	for (size_t i = 0; i < len; i++)
		p[i] = (uint8_t)(i * 31 + i / 251);
	c->head.id = SECRET_ID;
	c->owner = "owner";
	c->data = (struct bytes){ p, len };
	state_load(leader_state(), c);
}

static void
load_task(size_t host, enum task_state state)
{
	static struct content_file file = { .name = "key" };
	static struct content_ref ref = { .file = &file, .content = SECRET_ID };
	struct task *t = object_new(OBJECT_TASK);

	t->spec.container =
		arena_alloc(object_arena(t), sizeof(*t->spec.container));
	t->spec.container->secrets.v = &ref;
	t->spec.container->secrets.count = 1;
	t->head.id = TASK_ID;
	t->node_id = arena_strdup(object_arena(t), hosts[host].node->node_id);
	t->status.state = (int)state;
	t->desired_state = TASK_RUNNING;
	state_load(leader_state(), t);
}

static void
begin(void)
{
	hosts_begin(4);
	init(0);
	for (size_t i = 1; i < 4; i++) {
		join(i, 0, i < 2);
		pass(3000);
	}
}

/* Asks like the driver, until the last piece. Returns the last status. */
static int
fetch(size_t host, struct buf *ret)
{
	const struct answer *a;

	do {
		char query[64];

		snprintf(query, sizeof(query), "offset=%zu", ret->len);
		a = begin_ask(host, OP_CONTENT, SECRET_ID, NULL, query);
		for (int ms = 0; ms < 20000 && a->status == 0; ms++)
			pass(1);
		OK(a->body.len <= CONTENT_PIECE_MAX);
		buf_put(ret, a->body.p, a->body.len);
	} while (a->status == 206);
	return a->status;
}

static void
gets(size_t host, size_t len)
{
	const struct content *had =
		state_get(leader_state(), OBJECT_CONTENT, SECRET_ID);
	struct buf packed = { 0 };
	struct content *c;
	struct err e;

	EQ(fetch(host, &packed), 200);
	EQ(object_unpack(OBJECT_CONTENT, packed.p, packed.len, (void **)&c, &e),
	   0);
	EQ(c->data.len, len);
	OK(memcmp(c->data.p, had->data.p, len) == 0);
	object_unref(c);
	buf_fini(&packed);
}

static void
refuses(size_t host, const char *why)
{
	struct buf text = { 0 };

	EQ(fetch(host, &text), 503);
	EQ_STR(buf_cstr(&text), why);
	buf_fini(&text);
}

#define NOT_YOURS "the leader knows no task of this node that uses it"

T(a_content_goes_only_to_the_nodes_whose_tasks_name_it)
{
	begin();
	load_content(100);
	for (size_t i = 0; i < 4; i++)
		refuses(i, NOT_YOURS);
	load_task(3, TASK_ASSIGNED);
	for (size_t i = 0; i < 3; i++)
		refuses(i, NOT_YOURS);
	gets(3, 100);
	hosts_end();
}

static void
manager_gets(size_t host)
{
	begin();
	load_content(100);
	load_task(host, TASK_ASSIGNED);
	gets(host, 100);
	refuses(1 - host, NOT_YOURS);
	hosts_end();
}

T(the_leader_gets_contents_for_its_own_tasks)
{
	manager_gets(0);
}

T(another_manager_gets_contents_for_its_own_tasks)
{
	manager_gets(1);
}

T(a_task_that_has_ended_gets_nothing)
{
	begin();
	load_content(100);
	load_task(3, TASK_FAILED);
	refuses(3, NOT_YOURS);
	hosts_end();
}

T(the_longest_config_arrives_in_pieces)
{
	begin();
	load_content(CONFIG_BYTES_MAX - 1);
	load_task(3, TASK_ASSIGNED);
	gets(3, CONFIG_BYTES_MAX - 1);
	hosts_end();
}

T(without_managers_the_node_says_so)
{
	begin();
	down(0);
	down(1);
	refuses(3, "no manager answers");
	hosts_end();
}
