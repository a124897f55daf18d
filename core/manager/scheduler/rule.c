/*
 * rule.c - the nodes that satisfy a constraint, run a platform or
 * have an image, as a bit set. Services share few constraints, so each is
 * evaluated once per node, and again only when that node changes.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/scheduler/constraint.h"
#include "core/manager/scheduler/node.h"
#include "core/model/naming.h"
#include "core/protocol/oci.h"

/* Prefixes of the texts of other rules; no valid constraint starts with
 * them. */
#define PLATFORMS_MARK '\1'
#define IMAGE_MARK '\2'

struct rule {
	char *text;
	enum image_rule images; /* 0: not about an image .. */
	uint64_t image;		/* .. with this key */
	bool valid; /* the constraint parses; otherwise no node passes */
	struct constraint constraint;
	struct arena arena; /* owns platforms */
	struct platform *platforms;
	size_t platform_count;
	uint64_t *bits;
};

static bool
is_platform(const struct platform *want, const struct platform *have)
{
	const struct oci_platform image = { want->architecture, .os = "linux" };

	return (str_empty(want->os) || str_eq(want->os, have->os)) &&
	       (str_empty(want->architecture) ||
		oci_platform_rank(&image, arch_name(have->architecture)) > 0);
}

static bool
rule_passes(const struct rule *r, const struct sched_node *sn)
{
	const struct node_object *n = sn->object;

	if (r->images != 0)
		return sched_node_has_image(sn, r->image) ||
		       (r->images != IMAGE_THERE && !sn->images_known) ||
		       (r->images == IMAGE_FETCHED && sn->shares);
	if (r->text[0] != PLATFORMS_MARK)
		return r->valid && constraint_matches(&r->constraint, n);
	for (size_t i = 0; i < r->platform_count; i++)
		if (is_platform(&r->platforms[i], &n->description.platform))
			return true;
	return false;
}

static void
rule_ask(struct rule *r, const struct sched_node *n)
{
	bit_put(r->bits, n->slot, n->object != NULL && rule_passes(r, n));
}

static struct rule *
rule_new(const char *text)
{
	struct rule *r = mem_new(sizeof(*r));

	r->text = mem_strdup(text);
	arena_init(&r->arena);
	return r;
}

/* Evaluates the rule for all nodes and stores it. */
static struct rule *
rule_add(struct sched_nodes *nodes, struct rule *r)
{
	r->bits = mem_new_array(nodes->words + 1, sizeof(uint64_t));
	for (size_t i = 0; i < nodes->count; i++)
		rule_ask(r, nodes->v[i]);
	nodes->rules = mem_grow(nodes->rules, nodes->rule_count,
				&nodes->rule_cap, sizeof(struct rule *));
	nodes->rules[nodes->rule_count++] = r;
	check(map_put(&nodes->rule_index, r->text, r) == NULL);
	return r;
}

const struct rule *
sched_nodes_rule(struct sched_nodes *nodes, const char *constraint)
{
	struct rule *r = map_get(&nodes->rule_index, constraint);
	struct err e;

	if (r != NULL)
		return r;
	r = rule_new(constraint);
	r->valid = constraint_parse(r->text, &r->constraint, &e) == 0;
	return rule_add(nodes, r);
}

static struct rule *
platforms_rule(const char *text, const struct placement *where)
{
	struct rule *r = rule_new(text);

	r->platform_count = where->platforms.count;
	r->platforms = arena_array(&r->arena, r->platform_count,
				   sizeof(struct platform));
	for (size_t i = 0; i < r->platform_count; i++)
		model_copy(&platform_type, &where->platforms.v[i], &r->arena,
			   &r->platforms[i]);
	return r;
}

const struct rule *
sched_nodes_platforms(struct sched_nodes *nodes, const struct placement *where)
{
	struct buf text = { 0 };
	const struct rule *r;

	if (where == NULL || where->platforms.count == 0)
		return NULL;
	buf_putc(&text, PLATFORMS_MARK);
	for (uint32_t i = 0; i < where->platforms.count; i++) {
		const char *os = str_or(where->platforms.v[i].os, "");
		const char *arch =
			str_or(where->platforms.v[i].architecture, "");

		buf_printf(&text, "%zu:%s%zu:%s", strlen(os), os, strlen(arch),
			   arch);
	}
	r = map_get(&nodes->rule_index, buf_cstr(&text));
	if (r == NULL)
		r = rule_add(nodes, platforms_rule(buf_cstr(&text), where));
	buf_fini(&text);
	return r;
}

const struct rule *
sched_nodes_image_rule(struct sched_nodes *nodes, const char *ref,
		       enum image_rule which)
{
	char text[32];
	struct rule *r;
	uint64_t key;

	if (!image_ref_key(ref, &key))
		return NULL;
	snprintf(text, sizeof(text), "%c%d:%016llx", IMAGE_MARK, (int)which,
		 (unsigned long long)key);
	r = map_get(&nodes->rule_index, text);
	if (r != NULL)
		return r;
	r = rule_new(text);
	r->images = which;
	r->image = key;
	return rule_add(nodes, r);
}

const uint64_t *
rule_bits(const struct rule *r)
{
	return r->bits;
}

bool
sched_nodes_allow(struct sched_nodes *nodes, const struct strings *constraints,
		  const struct sched_node *n)
{
	for (uint32_t i = 0; i < constraints->count; i++)
		if (!bit_get(sched_nodes_rule(nodes, constraints->v[i])->bits,
			     n->slot))
			return false;
	return true;
}

static void
rule_free(struct rule *r)
{
	arena_fini(&r->arena);
	mem_free(r->text);
	mem_free(r->bits);
	mem_free(r);
}

void
rules_fini(struct sched_nodes *nodes)
{
	map_fini(&nodes->rule_index);
	for (size_t i = 0; i < nodes->rule_count; i++)
		rule_free(nodes->rules[i]);
	nodes->rule_count = 0;
}

void
sched_nodes_trim(struct sched_nodes *nodes)
{
	size_t of_images = 0;

	for (size_t i = 0; i < nodes->rule_count; i++)
		of_images += nodes->rules[i]->text[0] == IMAGE_MARK;
	if (nodes->rule_count > SCHED_RULES_MAX ||
	    of_images > SCHED_IMAGE_RULES_MAX)
		rules_fini(nodes);
}

void
rules_grow(struct sched_nodes *nodes, size_t words)
{
	for (size_t i = 0; i < nodes->rule_count; i++) {
		struct rule *r = nodes->rules[i];

		r->bits = mem_resize(r->bits, (words + 1) * sizeof(uint64_t));
		memset(r->bits + nodes->words, 0,
		       (words + 1 - nodes->words) * sizeof(uint64_t));
	}
}

void
rules_node(struct sched_nodes *nodes, const struct sched_node *n)
{
	for (size_t i = 0; i < nodes->rule_count; i++)
		rule_ask(nodes->rules[i], n);
}
