/* log_frame.c - see log_frame.h. */
#include "core/protocol/log_frame.h"

#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"

struct kvs
log_details(const struct log_origin *o, struct arena *a)
{
	const struct kv ids[] = {
		{ "com.docker.swarm.node.id", o->node_id },
		{ "com.docker.swarm.service.id", o->service_id },
		{ "com.docker.swarm.task.id", o->task_id },
	};
	struct kvs m = { arena_array(a, ARRAY_LEN(ids) + 1, sizeof(*m.v)), 0 };

	for (size_t i = 0; i < ARRAY_LEN(ids); i++)
		m.v[m.count++] = (struct kv){
			ids[i].key, arena_strdup(a, str_or(ids[i].value, ""))
		};
	if (o->service != NULL)
		m.v[m.count++] = (struct kv){
			LOG_DETAIL_SLOT,
			arena_printf(a, "%s.%llu", o->service,
				     (unsigned long long)o->slot)
		};
	return m;
}

bool
log_frame_read(const void *p, size_t len, struct log_frame *ret)
{
	const char *head = p, *text, *blank;
	char time[TIME_TEXT_MAX] = "";
	struct log_frame f;
	size_t text_len;

	if (len < OUTPUT_HEAD ||
	    (head[0] != OUTPUT_STDOUT && head[0] != OUTPUT_STDERR))
		return false;
	text = head + OUTPUT_HEAD;
	text_len = output_head_len(head);
	if (text_len > len - OUTPUT_HEAD)
		return false;
	blank = memchr(text, ' ', min_u64(text_len, sizeof(time)));
	if (blank == NULL)
		return false;
	memcpy(time, text, (size_t)(blank - text));
	if (!time_parse(time, &f.time_ns))
		return false;
	f.stream = (enum output_stream)head[0];
	f.len = OUTPUT_HEAD + text_len;
	f.time_len = (size_t)(blank - text) + 1;
	*ret = f;
	return true;
}
