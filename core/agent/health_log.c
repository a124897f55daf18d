/* health_log.c - see health_log.h. */
#include "core/agent/health_log.h"

#include <stdio.h>
#include <string.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/reason/old.h"

static char *
copy_output(const char *output)
{
	size_t len = strnlen(str_or(output, ""), HEALTH_OUTPUT_MAX);
	char *copy = mem_new(len + 1);

	memcpy(copy, str_or(output, ""), len);
	return copy;
}

void
health_log_add(struct health_log *l, const struct health_entry *entry)
{
	if (l->count == HEALTH_LOG_MAX) {
		mem_free((char *)l->v[0].output);
		memmove(l->v, l->v + 1, sizeof(l->v) - sizeof(l->v[0]));
		l->count--;
	}
	l->v[l->count] = *entry;
	l->v[l->count++].output = copy_output(entry->output);
}

void
health_log_clear(struct health_log *l)
{
	for (unsigned i = 0; i < l->count; i++)
		mem_free((char *)l->v[i].output);
	l->count = 0;
}

void
health_log_write(const struct health_log *l, struct json *w)
{
	json_open(w, '[');
	for (unsigned i = 0; i < l->count; i++) {
		json_open(w, '{');
		json_put_time(w, "Start", l->v[i].started_at);
		json_put_time(w, "End", l->v[i].finished_at);
		json_put_i64(w, "ExitCode", l->v[i].exit_code);
		json_put_str(w, "Output", l->v[i].output);
		json_close(w, '}');
	}
	json_close(w, ']');
}

/* Programs print progress first and the error last. */
void
health_log_complaint(const struct health_log *l, char ret[HEALTH_COMPLAINT_MAX])
{
	const char *text = l->count > 0 ? l->v[l->count - 1].output : "";
	const char *end = text + strlen(text);
	const char *start;
	size_t len;

	while (end > text && (unsigned char)end[-1] <= ' ')
		end--;
	start = end;
	while (start > text && start[-1] != '\n' && start[-1] != '\r')
		start--;
	while (start < end && (unsigned char)*start <= ' ')
		start++;
	len = min_u64((uint64_t)(end - start), HEALTH_COMPLAINT_MAX - 1);
	len = str_utf8_whole(start, len);
	memcpy(ret, start, len);
	ret[len] = '\0';
	for (char *p = ret; *p != '\0'; p++)
		if ((unsigned char)*p < ' ' || *p == 127)
			*p = ' ';
	if (len == 0 && l->count > 0)
		snprintf(ret, HEALTH_COMPLAINT_MAX, HEALTH_SILENT "%lld",
			 (long long)l->v[l->count - 1].exit_code);
}
