/* stack_backup_test.c - the body of a request that restores a stack. */
#include "core/protocol/backup/stack_backup.h"

#include <errno.h>

#include "test/t.h"

struct sample {
	struct container_spec container;
	struct revision service;
	struct stack_backup_part part;
	struct stack_backup backup;
};

static void
sample_init(struct sample *s)
{
	*s = (struct sample){
		.service.spec = { .name = "shop_db",
				  .task.container = &s->container },
		.part = { { "shop_rows", .backup_id = "0123abcd" },
			  .repository = "volume-shop_rows" },
		.backup = { "0123abcd", .state.services = { &s->service, 1 },
			    .parts = { &s->part, 1 } },
	};
}

static int
read_back(const struct sample *s)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf packed = { 0 };
	struct stack_backup got = { 0 };
	struct err e;

	model_pack(&stack_backup_type, &s->backup, &packed);
	return stack_backup_read(
		&(struct stack_restore){
			{ (const uint8_t *)packed.p, packed.len } },
		&a, &got, &e);
}

T(a_part_names_a_volume_or_a_clean_path_and_a_repository_below_the_target)
{
	static const struct {
		const char *name, *repository;
		int want;
	} rows[] = {
		{ "shop_rows", "volume-shop_rows.2", 0 },
		{ "/srv/shop/data", "folder-srv-shop-data", 0 },
		{ "/", "folder-", -EINVAL },
		{ "/srv/../etc", "folder-etc", -EINVAL },
		{ "a/b", "volume-a-b", -EINVAL },
		{ "", "volume-", -EINVAL },
		{ "shop_rows", "..", -EINVAL },
		{ "shop_rows", "a/b", -EINVAL },
		{ "shop_rows", "", -EINVAL },
	};
	struct sample s;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		sample_init(&s);
		s.part.of.name = rows[i].name;
		s.part.repository = rows[i].repository;
		EQ(read_back(&s), rows[i].want);
	}
}

/* An empty version would remove all services of the stack. */
T(a_version_needs_a_service_with_a_container)
{
	struct sample s;

	sample_init(&s);
	s.service.spec.task.container = NULL;
	EQ(read_back(&s), -EINVAL);
	s.backup.state.services.count = 0;
	EQ(read_back(&s), -EINVAL);
}
