/* restic_fuzz.c - bytes as the output of restic, as credentials for it, and as
 * the settings of backups. */
#include <string.h>

#include "core/base/check.h"
#include "core/protocol/backup/order.h"
#include "net/restic/output.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(restic_output_fini) struct restic_output o = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	char *text = arena_strndup(&a, (const char *)p, len), *line;
	struct backup_credentials c = { 0 };
	struct backup_order order = { .tag = "t", .cluster = 2, .former = 1 };
	struct catalog all = { .order = &order };
	const struct backup_snapshot *s;
	struct err e;

	(void)backup_check_repository(text, &e);
	(void)backup_keep_read(text, &a, &order.forget, &e);
	(void)backup_credentials_read(text, &a, &c, &e);
	for (uint32_t i = 0; i < c.files.count; i++)
		check(strstr(c.files.v[i].key, "..") == NULL);
	while ((line = strsep(&text, "\n")) != NULL) {
		restic_output_read(&o, line);
		restic_output_read_error(&o, line);
	}
	all.claims = all.backups = o.snapshots;
	(void)catalog_right(&all, &e);
	(void)catalog_check(&all, &e);
	(void)backup_keep_read(BACKUP_KEEP_DEFAULT, &a, &order.forget, &e);
	(void)catalog_expired(&all, 1, 1, &a);
	s = catalog_choose(&all, &e);
	check(s == NULL || strlen(s->id) == RESTIC_ID_LEN);
	(void)restic_output_explain(&o, &e);
	check(strchr(e.msg, '\n') == NULL);
	return 0;
}
