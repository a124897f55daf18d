/* verdict.c - see verdict.h. */
#include "core/manager/verdict/verdict.h"

/* Returns the state of a route whose application works. */
static enum site_state
judge_addresses(struct address_verdicts all, const char **ret_why)
{
	uint32_t serving = 0;

	*ret_why = all.count == 0 ? "no proxy is running" : NULL;
	for (uint32_t i = 0; i < all.count; i++) {
		serving += all.v[i].serves;
		*ret_why = *ret_why ?: all.v[i].why;
	}
	if (serving == 0)
		return SITE_DOWN;
	return serving < all.count ? SITE_DEGRADED : SITE_UP;
}

struct route_verdict
route_verdict(const struct survey *v, const struct service *s,
	      const struct route_spec *r)
{
	struct route_verdict ret = {
		.application = application_verdict(v, s, r),
		.addresses = address_verdicts(v, s, r),
	};

	ret.state = judge_addresses(ret.addresses, &ret.why);
	/* Without a proxy, not even the maintenance page is served. */
	if (ret.state != SITE_DOWN && ret.application.state >= ret.state) {
		ret.state = ret.application.state;
		ret.why = ret.application.why;
	}
	return ret;
}
