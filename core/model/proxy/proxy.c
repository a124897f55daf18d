/* proxy.c - see proxy.h. */
#include "core/model/proxy/proxy.h"

#include <errno.h>
#include <string.h>

#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/model/cert.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"
#include "core/model/port.h"
#include "core/model/system_image.h"
#include "core/model/text.h"

/* clang-format off */
#define THIS struct proxy_shared
TYPE(proxy_shared, "ProxyShared",
	KVS(users, "Users", 1, 0),
	KVS(pages, "Pages", 2, OMIT));
#undef THIS

#define THIS struct proxy_settings
TYPE(proxy_settings, "ProxySettings",
	STRUCT(shared, "Shared", 1, 0, proxy_shared),
	STRINGS(trusted, "Trusted", 2, 0),
	BOOL(expects_proxy_protocol, "ExpectsProxyProtocol", 3, 0),
	BOOL(logs_all, "LogsAll", 4, 0),
	U64(metrics_port, "MetricsPort", 5, 0),
	BYTES(ticket_keys, "TicketKeys", 6, 0),
	BYTES(cookie_key, "CookieKey", 7, 0),
	BOOL(takes_raw_urls, "TakesRawURLs", 8, OMIT),
	BOOL(uses_ingress, "UsesIngress", 10, OMIT),
	LIST(maintenances, "Maintenances", 9, OMIT, route_maintenance));
#undef THIS

#define THIS struct proxy_service
TYPE(proxy_service, "ProxyService",
	STRING(name, "Name", 1, 0),
	STRING(stack, "Stack", 2, 0),
	LIST(routes, "Routes", 3, 0, route_spec),
	BOOL(is_stopped, "IsStopped", 4, 0),
	U64(made, "Made", 5, 0),
	BOOL(shows_page, "ShowsPage", 6, OMIT));
#undef THIS

#define THIS struct proxy_status
TYPE(proxy_status, "ProxyStatus",
	BOOL(serves, "Serves", 1, 0),
	STRING(version, "Version", 40, 0),
	STRING(failure, "Failure", 2, 0),
	STRING(reason, "Reason", 120, INTERNAL),
	U64(cert_version, "CertVersion", 3, 0),
	KVS(refused, "Refused", 4, 0),
	STRINGS(closed, "Closed", 5, 0),
	STRINGS(released, "Released", 6, 0),
	KVS(contested, "Contested", 7, 0),
	STRINGS(hung, "Hung", 8, 0),
	BOOL(hangs, "Hangs", 180, INTERNAL),
	BOOL(has_balancer, "HasBalancer", 97, INTERNAL),
	BOOL(has_left, "HasLeft", 98, INTERNAL),
	BOOL(is_leaving, "IsLeaving", 99, INTERNAL));
#undef THIS

#define THIS struct route_answers
LOCAL_TYPE(route_answers, "RouteAnswers",
	U64(good, "Good", 1, 0),
	U64(errors, "Errors", 2, 0));
#undef THIS

#define THIS struct route_watch
LOCAL_TYPE(route_watch, "RouteWatch",
	STRUCT(before, "Before", 1, 0, route_answers),
	U64(expected, "Expected", 2, 0),
	STRUCT(window, "Window", 3, 0, route_answers),
	STRUCT(latest, "Latest", 4, 0, route_answers),
	U64(failing_ms, "FailingMs", 5, 0),
	U64(quiet_ms, "QuietMs", 6, 0),
	BOOL(root_fails, "RootFails", 8, 0),
	BOOL(root_errs, "RootErrs", 9, 0),
	BOOL(root_is_cut_off, "RootIsCutOff", 10, 0),
	BOOL(root_works, "RootWorks", 7, 0));
#undef THIS

#define THIS struct route_sample
LOCAL_TYPE(route_sample, "RouteSample",
	STRING(route, "Route", 1, 0),
	STRING(task_id, "TaskID", 2, 0),
	U64(status, "Status", 3, 0),
	U64(earlier_status, "EarlierStatus", 4, 0),
	BOOL(is_failing, "IsFailing", 5, 0),
	U64(failing_ms, "FailingMs", 6, 0),
	BOOL(is_held, "IsHeld", 7, 0),
	BOOL(is_excused, "IsExcused", 8, 0),
	BOOL(worked_before, "WorkedBefore", 9, 0),
	BOOL(starts_promptly, "StartsPromptly", 10, 0));
#undef THIS

#define THIS struct changing_stack
TYPE(changing_stack, "ChangingStack",
	STRING(name, "Name", 1, 0),
	U64(version, "Version", 2, 0),
	BOOL(is_service, "IsService", 3, 0));
#undef THIS

#define THIS struct proxy_watches
TYPE(proxy_watches, "ProxyWatches",
	STRINGS(stacks, "Stacks", 1, 0),
	U64(leave_ms, "LeaveMs", 2, 0),
	LIST(changing, "Changing", 20, OMIT, changing_stack),
	BOOL(is_in_dns, "IsInDNS", 3, 0));
#undef THIS

#define THIS struct route_traffic
LOCAL_TYPE(route_traffic, "RouteTraffic",
	STRING(route, "Route", 1, 0),
	U64(requests, "Requests", 2, 0),
	U64(errors, "Errors", 3, 0),
	U64(latency_sum_ms, "LatencySumMs", 4, 0),
	U64(failing_percent, "FailingPercent", 5, 0),
	BOOL(is_stalled, "Stalled", 6, 0),
	BOOL(root_works, "RootWorks", 20, OMIT),
	PTR(watch, "Watch", 7, OMIT, route_watch));
#undef THIS

#define THIS struct cut_requests
LOCAL_TYPE(cut_requests, "CutRequests",
	STRING(task_id, "TaskID", 1, 0),
	U64(count, "Count", 2, 0));
#undef THIS

#define THIS struct proxy_news
TYPE(proxy_news, "ProxyNews",
	STRING(task_id, "TaskID", 1, 0),
	BYTES(rules, "Rules", 2, 0),
	STRINGS(reached, "Reached", 3, 0),
	U64(answer_ms, "AnswerMs", 4, 0),
	U64(connection_ms, "ConnectionMs", 5, 0),
	LIST(traffic, "Traffic", 6, 0, route_traffic),
	LIST(samples, "Samples", 180, OMIT, route_sample),
	LIST(cuts, "Cuts", 170, OMIT, cut_requests));
#undef THIS

#define THIS struct proxy_report
TYPE(proxy_report, "ProxyReport",
	STRING(task_id, "TaskID", 1, 0),
	STRUCT(status, "Status", 2, 0, proxy_status),
	STRUCT(news, "News", 3, 0, proxy_news),
	STRING(unfit, "Unfit", 4, 0));
#undef THIS
/* clang-format on */

bool
sample_is_error(uint64_t status)
{
	return status / 100 == 5 && (status < 502 || status > 504);
}

bool
proxy_is_task(const struct task *t)
{
	return t != NULL && str_eq(t->system, PROXY_FEATURE);
}

const struct proxy_status *
proxy_status_of(const struct task *t)
{
	return proxy_is_task(t) && task_is_wanted(t) &&
			       t->status.state == TASK_RUNNING
		       ? t->status.proxy
		       : NULL;
}

const char *
proxy_image_of(const struct cluster *c)
{
	const struct system_image *x = system_image_find(c, SYSTEM_IMAGE_PROXY);
	const bool uses_musl = x != NULL && str_eq(str_or(x->image, x->tried),
						   PROXY_IMAGE_MUSL);

	return str_or(kvs_get(&c->spec.labels, LABEL_PROXY_IMAGE),
		      uses_musl ? PROXY_IMAGE_MUSL : PROXY_IMAGE_DEFAULT);
}

bool
proxy_uses_ingress(const struct cluster *c)
{
	const char *source = kvs_get(&c->spec.labels, LABEL_PROXY_SOURCE);

	return str_empty(source) ? c->prefers_ingress
				 : str_eq(source, "ingress");
}

struct strings
proxy_label_list(const struct kvs *labels, const char *key, struct arena *a)
{
	const char *at = str_or(kvs_get(labels, key), "");
	struct strings ret = { 0 };

	while (*(at += strspn(at, ", ")) != '\0') {
		size_t len = strcspn(at, ",");

		*array_push(&ret, a) = arena_strndup(a, at, len);
		at += len;
	}
	return ret;
}

int
proxy_check_metrics(const char *text, struct err *e)
{
	uint64_t port;

	if (str_eq(text, "off") ||
	    (text_to_port(text, &port) && port != PROXY_HTTP_PORT &&
	     port != PROXY_HTTPS_PORT))
		return 0;
	return err_set(e, -EINVAL,
		       "it must be off, or a port other than 80 and 443");
}

int
proxy_check_trusted(const char *text, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct kv label = { LABEL_TRUSTED_PROXY, text };
	const struct port_config trusted = { .allow = proxy_label_list(
						     &(struct kvs){ &label, 1 },
						     label.key, &a) };

	return port_check_limits(&trusted, e);
}

struct proxy_service *
proxy_service_of(const struct service *s, struct arena *a)
{
	const struct proxy_service x = {
		s->spec.name,
		kvs_get(&s->spec.labels, STACK_LABEL),
		routes_of(s->spec.endpoint),
		s->stopped_at != 0 || (mode_of(&s->spec) == MODE_REPLICATED &&
				       service_replicas(&s->spec) == 0),
		s->head.made,
		s->stopped_at != 0,
	};

	return x.routes.count > 0 ? arena_dup(a, &x, sizeof(x)) : NULL;
}

static struct strings
only_proxies(const void *object, struct arena *a)
{
	struct strings ret = { 0 };

	(void)object;
	strings_add(&ret, a, PROXY_NETWORK);
	return ret;
}

/* ---- the item of the cluster --------------------------------------------- */

#define PART_BYTES 16

/* The root's key makes the result unknown to nodes without a proxy. */
static void
derive(const struct cluster *c, struct bytes seed, uint8_t part,
       uint8_t ret[PART_BYTES])
{
	uint8_t digest[SHA256_LEN];
	struct sha256 h;

	sha256_init(&h);
	sha256_put(&h, &part, sizeof(part));
	sha256_put(&h, seed.p, seed.len);
	sha256_put(&h, c->root.key.p, c->root.key.len);
	if (c->root.key.len == 0 &&
	    c->join_tokens.manager != NULL) /* workers know the seed */
		sha256_put(&h, c->join_tokens.manager,
			   strlen(c->join_tokens.manager));
	sha256_get(&h, digest);
	memcpy(ret, digest, PART_BYTES);
}

/* They change with the gossip keys: the current, the next, the previous. */
static struct bytes
ticket_keys(const struct cluster *c, struct arena *a)
{
	uint8_t *all =
		arena_array(a, PROXY_TICKET_KEYS, PROXY_TICKET_KEY_BYTES);
	size_t len = 0;

	for (uint32_t i = 0; c->gossip_keys.count > 0 && i < PROXY_TICKET_KEYS;
	     i++) {
		uint32_t from =
			(i + 2) % PROXY_TICKET_KEYS % c->gossip_keys.count;

		for (uint8_t k = 0; k < PROXY_TICKET_KEY_BYTES / PART_BYTES;
		     k++, len += PART_BYTES)
			derive(c, c->gossip_keys.v[from].secret, k, all + len);
	}
	return (struct bytes){ all, len };
}

static bool
make_settings(const void *object, const char *network_id, struct arena *a,
	      struct net_item *ret)
{
	static const uint8_t purpose[] = "cookie";
	const struct cluster *c = object;
	const struct kvs *labels = &c->spec.labels;
	uint8_t *cookie_key;

	if (c->proxy == NULL || !str_eq(network_id, PROXY_NETWORK))
		return false;
	cookie_key = arena_alloc(a, PART_BYTES);
	derive(c, (struct bytes){ purpose, sizeof(purpose) }, 0, cookie_key);
	ret->proxy = arena_alloc(a, sizeof(*ret->proxy));
	*ret->proxy = (struct proxy_settings){
		.shared = *c->proxy,
		.trusted = proxy_label_list(labels, LABEL_TRUSTED_PROXY, a),
		.expects_proxy_protocol =
			str_eq(kvs_get(labels, LABEL_PROXY_PROTOCOL), "on"),
		.logs_all = str_eq(kvs_get(labels, LABEL_PROXY_LOG), "all"),
		.takes_raw_urls =
			str_eq(kvs_get(labels, LABEL_PROXY_RAW_URLS), "on"),
		.uses_ingress = proxy_uses_ingress(c),
		.maintenances = c->maintenances,
		.ticket_keys = ticket_keys(c, a),
		.cookie_key = { cookie_key, PART_BYTES },
	};
	/* "off" leaves it 0. */
	(void)text_to_port(str_or(kvs_get(labels, LABEL_PROXY_METRICS), ""),
			   &ret->proxy->metrics_port);
	return true;
}

static bool
has_settings(const struct net_item *i)
{
	return i->proxy != NULL && i->proxy->cookie_key.len > 0 &&
	       i->proxy->ticket_keys.len ==
		       (size_t)PROXY_TICKET_KEYS * PROXY_TICKET_KEY_BYTES;
}

const struct item_source cluster_items = { only_proxies, make_settings,
					   has_settings };

/* ---- the item of a certificate ------------------------------------------- */

static bool
make_cert(const void *object, const char *network_id, struct arena *a,
	  struct net_item *ret)
{
	const struct site_cert *c = object;
	const struct site_cert part = { .head.version = c->head.version,
					.name = c->name,
					.source = c->source,
					.kept = c->kept,
					.pair = c->pair,
					.directory = c->directory,
					.interim = c->interim,
					.http = c->http };

	ret->cert = arena_dup(a, &part, sizeof(part));
	return str_eq(network_id, PROXY_NETWORK);
}

static bool
has_cert(const struct net_item *i)
{
	return i->cert != NULL && !str_empty(i->cert->name);
}

const struct item_source cert_items = { only_proxies, make_cert, has_cert };
