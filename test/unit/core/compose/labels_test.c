/* labels_test.c - routes from the labels for Traefik and Caddy, and x-ports. */
#include <string.h>

#include "core/compose/check.h"
#include "core/compose/compose.h"
#include "test/t.h"
#include "test/unit/core/compose/doc_text.h"

/* clang-format off */
#define L(text) "    - '" text "'\n"
#define ROUTER(text) L("traefik.http.routers." text)
#define WARE(text) L("traefik.http.middlewares." text)
#define SERVICE(text) L("traefik.http.services.s.loadbalancer." text)
#define RULE(text) SERVICE("server.port=80") ROUTER("r.rule=" text)
#define HOST RULE("Host(`a`)")
#define WITH(text) HOST ROUTER("r.middlewares=m@swarm") WARE("m." text)
#define PORTS(text) L("a=b") "    x-ports: " text "\n"
#define ONLY(keys) "x-routes:[{host:a " keys "port:80}]"

static const struct row {
	const char *labels;
	const char *want; /* in the document, a notice, or the message */
} accepted[] = {
	{ RULE("host(\"A.\") && PathPrefix(`/`)"), ONLY("") },
	{ RULE("(Host(`a`) || Host(`b`)) && (PathPrefix(`/p/`))"),
	  "[{host:a path:/p port:80} {host:b path:/p port:80}]" },
	{ RULE("Host(`a`, `b`) || Host(`c`) && PathPrefix(`/p`)"),
	  "[{host:a port:80} {host:b port:80} {host:c path:/p port:80}]" },
	{ HOST ROUTER("r.entryPoints=web"), ONLY("tls:off ") },
	{ HOST ROUTER("r.entrypoints=http") ROUTER("r.middlewares=elsewhere")
	  ROUTER("t.rule=Host(`a`)") ROUTER("t.tls.certresolver=le"),
	  ONLY("") },
	{ WITH("redirectscheme.scheme=https"), "gets no route" },
	{ WITH("redirectscheme.scheme=https") ROUTER("r.tls=true"), ONLY("") },
	{ HOST L("traefik.enable=false"), "=false]}}}" },
	{ WITH("plugin.x=1") "    x-routes: []\n", "x-routes:[]" },
	{ ROUTER("r.rule=Host(`a`)") "    expose: [80]\n", ONLY("") },
	{ HOST SERVICE("server.scheme=h2c") SERVICE("sticky.cookie.name=x"),
	  ONLY("protocol:h2c sticky:true ") },
	{ WITH("chain.middlewares=n") "  other:\n    image: a\n    labels:\n"
	  WARE("n.ipAllowList.sourceRange=10.0.0.0/8, ::1"),
	  ONLY("allow:[10.0.0.0/8 ::1] ") },
	{ WITH("basicauth.users=a:$5$x$y,b:$6$x$y"),
	  "secrets:{m-users:{content:a:$5$x$y\nb:$6$x$y\n}}" },
	{ WITH("forwardauth.address=http://sso:9091/v")
	  WARE("m.forwardauth.authResponseHeaders=Remote-User"),
	  ONLY("auth:{forward:http://sso:9091/v headers:[Remote-User]} ") },
	{ WITH("headers.frameDeny=true") WARE("m.headers.stsSeconds=5")
	  WARE("m.headers.customFrameOptionsValue=SAMEORIGIN")
	  WARE("m.headers.customResponseHeaders.Server="),
	  "max-age=5 X-Frame-Options:SAMEORIGIN Server:}" },
	{ WITH("buffering.maxRequestBodyBytes=9"), ONLY("max_body:9 ") },
	{ WITH("compress=true"), ONLY("compress:true ") },
	{ WITH("compress=false"), ONLY("") },
	{ WITH("ratelimit.average=10"), ONLY("rate_limit:10/s ") },
	{ WITH("ratelimit.average=10") WARE("m.ratelimit.burst=50"),
	  ONLY("rate_limit:600/m ") },
	{ WITH("ratelimit.average=5") WARE("m.ratelimit.period=10m"),
	  ONLY("rate_limit:30/h ") },
	{ WITH("ratelimit.average=0"), ONLY("") },
	{ WITH("basicauth.users=a:$5$x$y") WARE("m.basicauth.removeHeader=false"),
	  "keep_password:true" },
	{ RULE("Host(`a`) || Host(`www.a`)") ROUTER("r.middlewares=m")
	  WARE("m.redirectregex.regex=^https?://www\\.a/(.*)")
	  WARE("m.redirectregex.replacement=https://a/${1}")
	  WARE("m.redirectregex.permanent=true"),
	  "[{host:a port:80} {host:www.a redirect:a}]" },
	{ RULE("Host(`a`) && PathPrefix(`/p`)") ROUTER("r.middlewares=m")
	  WARE("m.redirectregex.regex=^https://a/p/(.*)$")
	  WARE("m.redirectregex.replacement=https://b/$1"),
	  "{host:a path:/p redirect_status:307 redirect:b/}" },
	{ RULE("Host(`a`) && PathPrefix(`/p`)") ROUTER("r.middlewares=m")
	  WARE("m.stripprefix.prefixes=/x,/p/"), ONLY("path:/p strip:true ") },
	{ RULE("Host(`a`) && PathPrefix(`/p/`)") ROUTER("r.middlewares=m")
	  WARE("m.ipwhitelist.sourcerange=::1"), "path:/p allow:" },
	{ L("traefik.tcp.routers.r.rule=HostSNI(`a`)")
	  L("traefik.tcp.routers.r.tls.passthrough=true")
	  L("traefik.tcp.services.s.loadbalancer.server.port=80"),
	  ONLY("tls:passthrough ") },
	{ L("caddy=a") L("caddy.reverse_proxy={{upstreams 80}}"), ONLY("") },
	{ PORTS("[a:80/https]"), ONLY("") },
	{ PORTS("a:80"), ONLY("") },
	{ PORTS("[a:80/http, b:81]"), "[{host:a tls:off port:80} {host:b port:81}]" },
}, refused[] = {
	{ PORTS("[80/https]"), "f.yml:6: services.web: x-ports: want HOST" },
	{ PORTS("[\"8080:80\"]"), "want HOST" },
	{ PORTS("[10.0.0.1:53:53/udp@host]"), "want HOST" },
	{ PORTS("[{a: b}]"), "want HOST" },
	{ PORTS("[a b:80]"), "invalid host" },
	{ PORTS("[a:80]") "    x-caddy: Caddyfile\n",
		"Caddyfiles are not supported" },
	{ HOST ROUTER("r.middlewares=auth@file") WARE("auth.compress=true"),
	  "f.yml:7: services.web: traefik.http.routers.r.middlewares: the "
	  "middleware auth@file" },
	{ HOST ROUTER("r.middlewares="), "is empty" },
	{ HOST ROUTER("r.middleware=m"), "no equivalent of" },
	{ HOST ROUTER("typo.middlewares=m"), "has no rule" },
	{ HOST ROUTER("r.tls.options=mtls@file"), "no equivalent of" },
	{ HOST ROUTER("r.entrypoints=vpn"), "may be private" },
	{ HOST ROUTER("r.service=api@internal"), "do not define" },
	{ HOST L("traefik.frontend.auth.basic=a"), "no equivalent of" },
	{ ROUTER("r.rule=Host(`a`)"), "port is not known" },
	{ WITH("ratelimit.sourcecriterion.requesthost=true"),
		"no equivalent of" },
	{ WITH("ratelimit.average=x"), "want numbers" },
	{ WITH("ratelimit.average=1") WARE("m.ratelimit.period=2h"), "rate limit" },
	{ WITH("redirectregex.regex=^https://(a|b)/(.*)")
	  WARE("m.redirectregex.replacement=https://c/$1"), "want ^https" },
	{ WITH("redirectregex.regex=^https://a/p/(.*)")
	  WARE("m.redirectregex.replacement=https://c/$1"), "its own path" },
	{ WITH("errors.status=500"), "no equivalent of" },
	{ WITH("ipallowlist.ipstrategy.depth=1"), "no equivalent of" },
	{ WITH("ipallowlist.sourcerange="), "is empty" },
	{ WITH("basicauth.realm=x"), "is missing its users" },
	{ WITH("basicauth.users=a:$apr1$x$y"), "htpasswd" },
	{ WITH("chain.middlewares=m"), "includes itself" },
	{ WITH("chain.middlewares="), "is empty" },
	{ WITH("chain.middlewares=n,n") WARE("n.ipallowlist.sourcerange=::1"),
	  "merge them" },
	{ WITH("compress=true") WARE("m.compress=1"), "a different value" },
	{ WITH("stripprefix.prefixes=/p"), "its own path" },
	{ RULE("Host(`a`) && PathPrefix(`/p`)") ROUTER("r.middlewares=m")
	  WARE("m.ipwhitelist.sourcerange=::1"), "/p.php" },
	{ RULE("Host(`a`) && ClientIP(`::1`)"), "want Host" },
	{ RULE("Host(`a`) && !PathPrefix(`/p`)"), "want Host" },
	{ RULE("Host(`a`) && Path(`/p`)"), "want Host" },
	{ RULE("Host(`a`) || PathPrefix(`/p`)"), "want Host" },
	{ RULE("HostRegexp(`a`)"), "want Host" },
	{ RULE("(Host(`a`)"), "want Host" },
	{ RULE("Host(`a b`)"), "invalid host" },
	{ L("caddy=a") L("caddy.reverse_proxy={{upstreams}}")
	  L("caddy.basic_auth.ann=x"), "no equivalent of" },
};
/* clang-format on */

static void
try_row(const struct row *row, bool is_refused)
{
	static const char *const file = "f.yml";
	const struct compose_input in = { &file, 1, .folder = "/",
					  .stack = "s" };
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf all = { 0 }, bare = { 0 };
	const char *text = arena_printf(
		&a, "services:\n  web:\n    image: a\n    labels:\n%s",
		row->labels);
	struct strings notices = { 0 };
	struct err e = { 0 };
	struct stack stack;
	struct doc *d;

	T_ROW(row->labels);
	EQ(doc_read(file, text, strlen(text), &a, &d, &e), 0);
	if (compose_routes_from_labels(d, &a, &notices, &e) == 0 &&
	    compose_check(d, &a, &notices, &e) == 0 &&
	    compose_convert(&in, d, &a, &stack, &notices, &e) == 0)
		doc_text(d, &all);
	buf_puts(&all, notices.count > 0 ? notices.v[0] : e.msg);
	for (size_t i = 0; i < all.len; i++)
		if (all.p[i] != '"')
			buf_putc(&bare, all.p[i]);
	if (strstr(buf_cstr(&bare), row->want) == NULL)
		EQ_STR(buf_cstr(&bare), row->want);
	EQ(e.msg[0] != '\0', is_refused);
}

T(the_usual_labels_become_routes)
{
	for (size_t i = 0; i < ARRAY_LEN(accepted); i++)
		try_row(&accepted[i], false);
}

T(no_label_that_may_guard_is_skipped)
{
	for (size_t i = 0; i < ARRAY_LEN(refused); i++)
		try_row(&refused[i], true);
}
