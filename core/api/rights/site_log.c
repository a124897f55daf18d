/* site_log.c - a proxy has one log for all sites. A deployer gets the requests
 * that belong to its routes. */
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/model/proxy/route.h"
#include "core/protocol/http_text.h"

/* An exact host takes precedence over a wildcard, and then the longer path
 * wins. */
static size_t
fit_of(const struct route_spec *r, const struct route_spec *asked)
{
	if (!route_host_matches(r->host, asked->host) ||
	    !route_path_within(asked->path, r->path))
		return 0;
	return 1 + strlen(str_or(r->path, "")) +
	       (r->host[0] != '*' ? UINT16_MAX : 0);
}

static bool
is_own_request(const struct holder *h, const struct route_spec *asked)
{
	size_t own = 0, others = 0;

	state_each (struct service, s, h->state, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++) {
			const size_t fit = fit_of(&all.v[i], asked);
			size_t *best =
				fit > 0 && holder_has(h, s) ? &own : &others;

			*best = max_u64(*best, fit);
		}
	}
	return own > others;
}

void
site_log_filter(const struct holder *h, const struct request *r,
		struct bytes frames, struct buf *out)
{
	const int prefixes = r->params.timestamps + r->params.details;

	while (h->state != NULL && frames.len >= OUTPUT_HEAD &&
	       frames.len - OUTPUT_HEAD >= output_head_len(frames.p)) {
		const size_t len = OUTPUT_HEAD + output_head_len(frames.p);
		const char *line = arena_strndup(
			h->a, (const char *)frames.p + OUTPUT_HEAD,
			len - OUTPUT_HEAD);
		struct route_spec asked;

		for (int i = 0; i < prefixes && strchr(line, ' ') != NULL; i++)
			line = strchr(line, ' ') + 1;
		if (frames.p[0] == OUTPUT_ERROR ||
		    (route_of_log_line(line, h->a, &asked) &&
		     is_own_request(h, &asked)))
			buf_put(out, frames.p, len);
		frames = (struct bytes){ frames.p + len, frames.len - len };
	}
}
