/* external.c - see external.h. */
#include "net/daemon/certs/external.h"

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "exec/os/log.h"
#include "exec/os/random.h"
#include "net/daemon/daemon.h"

/* clang-format off */
#define THIS struct trust_order
TYPE(external_order, "ExternalOrder",
	PTR(external, "External", 1, 0, ca_config),
	STRING(cert, "Cert", 2, 0),
	STRING(chain, "Chain", 3, 0),
	BYTES(csr, "CSR", 4, 0),
	STRING(node_id, "NodeID", 5, 0),
	STRING(cluster_id, "ClusterID", 6, 0),
	BOOL(manager, "Manager", 7, 0),
	STRING(own_chain, "OwnChain", 8, 0),
	BYTES(secret, "OwnKey", 9, 0));
#undef THIS

#define THIS struct trust_report
TYPE(external_report, "ExternalReport",
	STRING(err, "Err", 1, 0),
	STRING(cert, "Cert", 2, 0),
	BYTES(issuer_subject, "IssuerSubject", 3, 0),
	BYTES(issuer_public_key, "IssuerPublicKey", 4, 0),
	I64(not_before, "NotBefore", 5, 0),
	I64(not_after, "NotAfter", 6, 0));
#undef THIS
/* clang-format on */

struct signing {
	struct daemon *d;
	uint64_t id;
	struct arena arena;
	struct trust_report report;
};

static void
on_report(void *ctx, const void *report)
{
	struct signing *s = ctx;

	model_copy(&external_report_type, report, &s->arena, &s->report);
}

static void
on_ended(void *ctx, int code)
{
	struct signing *s = ctx;
	struct trust_report *r = &s->report;

	(void)code;
	r->id = s->id;
	r->verb = TRUST_SIGN;
	r->err = str_empty(r->cert)
			 ? str_or(r->err,
				  "the external CA does not answer "
				  "within " TEXT_OF(EXTERNAL_CA_LIMIT_S) " s")
			 : NULL;
	if (r->err != NULL)
		log_event(LOG_WARN, r->err);
	random_fill(r->random, sizeof(r->random));
	inbox_add_trust(&s->d->inbox, r);
	arena_fini(&s->arena);
	mem_wipe(s, sizeof(*s));
	mem_free(s);
}

void
external_ca_start(struct daemon *d, const struct trust_order *o)
{
	struct signing *s = mem_new(sizeof(*s));
	const struct child_config config = {
		.command = "external-ca",
		.argument = d->options.run,
		.order_type = &external_order_type,
		.order = o,
		.report_type = &external_report_type,
		.report = on_report,
		.ended = on_ended,
		.ctx = s,
	};
	struct err e;

	*s = (struct signing){ d, .id = o->id };
	if (child_start(&d->children, &config, NULL, &e) == 0)
		return;
	s->report.err = arena_strdup(&s->arena, e.msg);
	on_ended(s, CHILD_KILLED);
}
