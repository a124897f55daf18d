/*
 * stack_random_test.c - random stacks, valid or not. A stack that was deployed
 * needs no changes when it is deployed again, a dry run says what a deployment
 * does, and a stack that was refused has changed nothing.
 */
#include "core/base/rand.h"
#include "core/protocol/stack.h"
#include "test/unit/core/api/world.h"

#define LABELS "\"Labels\":{\"com.docker.stack.namespace\":\"st\"}"

static uint64_t
pick(uint64_t *rnd, uint64_t count)
{
	return rand_next(rnd) % count;
}

/* Few names, some of which differ only in case. */
static const char *
name(uint64_t *rnd)
{
	static const char *const names[] = { "st_a", "st_b", "st_b",
					     "st_c", "ST_a", "other" };

	return names[pick(rnd, ARRAY_LEN(names))];
}

static void
put_network(struct buf *b, uint64_t *rnd)
{
	buf_printf(b,
		   "{\"Name\":\"%s\",\"Driver\":\"overlay\"," LABELS
		   ",\"Internal\":%s,\"Attachable\":%s%s}",
		   name(rnd), pick(rnd, 3) ? "false" : "true",
		   pick(rnd, 2) ? "false" : "true",
		   pick(rnd, 3) ? ""
				: ",\"IPAM\":{\"Config\":[{\"Subnet\":"
				  "\"10.9.0.0/24\"}]}");
}

static void
put_secret(struct buf *b, uint64_t *rnd)
{
	buf_printf(b, "{\"Name\":\"%s\"," LABELS ",\"Data\":\"%s\"}", name(rnd),
		   pick(rnd, 2) ? "b25l" : "dHdv");
}

static void
put_service(struct buf *b, uint64_t *rnd)
{
	buf_printf(b,
		   "{\"Spec\":{\"Name\":\"%s\"," LABELS
		   ",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x:%d\"",
		   name(rnd), (int)pick(rnd, 2));
	if (pick(rnd, 3) == 0)
		buf_printf(b,
			   ",\"Secrets\":[{\"SecretName\":\"%s\",\"File\":{"
			   "\"Name\":\"f\"}}]",
			   name(rnd));
	buf_puts(b, "}");
	if (pick(rnd, 2))
		buf_printf(b, ",\"Networks\":[{\"Target\":\"%s\"}]", name(rnd));
	buf_printf(b,
		   "},\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,"
		   "\"PublishedPort\":%d}]}}}",
		   (int)pick(rnd, 4) * 100);
}

static void
put_some(struct buf *b, uint64_t *rnd, const char *key,
	 void (*put)(struct buf *b, uint64_t *rnd))
{
	buf_printf(b, ",\"%s\":[", key);
	for (uint64_t i = 0, count = pick(rnd, 4); i < count; i++) {
		buf_puts(b, i > 0 ? "," : "");
		put(b, rnd);
	}
	buf_puts(b, "]");
}

static void
make(struct buf *b, uint64_t *rnd)
{
	buf_clear(b);
	buf_puts(b, "{\"Name\":\"st\"");
	put_some(b, rnd, "Networks", put_network);
	put_some(b, rnd, "Secrets", put_secret);
	put_some(b, rnd, "Services", put_service);
	buf_puts(b, "}");
}

/* Returns the changed objects of the answer as text, without IDs: a dry run
 * makes others. */
static const char *
changed(struct world *w)
{
	struct stack_answer a;
	const char *text = "";
	struct err e;

	EQ(model_json_read(&stack_answer_type, w->reply.body.p,
			   w->reply.body.len, &w->arena, &a, &e),
	   0);
	for (uint32_t i = 0; i < a.changes.count; i++)
		if (a.changes.v[i].action != STACK_UNCHANGED)
			text = arena_printf(&w->arena, "%s%d %s %s (%u)\n",
					    text, a.changes.v[i].action,
					    a.changes.v[i].type,
					    a.changes.v[i].name,
					    a.changes.v[i].fields.count);
	return text;
}

static bool
try_one(struct world *w, const char *body, bool prune)
{
	const char *path = prune ? "/stacks/st/deploy?prune=true"
				 : "/stacks/st/deploy?prune=false";
	const char *dry = arena_printf(&w->arena, "%s&dry-run=true", path);
	int status = ask(w, "POST", dry, body);
	const char *want = status == 200 ? changed(w) : "";
	uint64_t index = w->index;

	EQ(ask(w, "POST", path, body), status);
	if (status != 200) {
		EQ(w->index, index);
		return false;
	}
	EQ_STR(changed(w), want);
	index = w->index;
	EQ(ask(w, "POST", path, body), 200);
	EQ_STR(changed(w), "");
	EQ(w->index, index);
	return true;
}

T(random_stacks_are_deployed_as_a_whole_or_not_at_all)
{
	uint64_t rnd = 5, fine = 0, tries = T_TRIES(5000);
	struct buf body = { 0 };
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create",
	       "{\"Name\":\"other\",\"TaskTemplate\":{\"ContainerSpec\":{"
	       "\"Image\":\"x\"}}}"),
	   201);
	for (uint64_t i = 0; i < tries; i++) {
		make(&body, &rnd);
		T_ROW(buf_cstr(&body));
		fine += try_one(&w, buf_cstr(&body), pick(&rnd, 2) != 0);
		if (pick(&rnd, 10) == 0)
			EQ(ask(&w, "DELETE", "/stacks/st", NULL), 200);
	}
	OK(fine > tries / 20 && fine < tries);
	buf_fini(&body);
	world_close(&w);
}
