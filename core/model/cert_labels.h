/* cert_labels.h - the labels that say how the cluster gets certificates, and
 * which of them a service mounts. */
#ifndef CORE_MODEL_CERT_LABELS_H
#define CORE_MODEL_CERT_LABELS_H

#include "core/codec/type.h"

/* Cluster labels. Each has a "swarm update" flag of the same name without
 * "swarm.". */
#define LABEL_ACME "swarm.acme-"
#define LABEL_ACME_URL LABEL_ACME "url"
#define LABEL_ACME_CA LABEL_ACME "ca" /* the name of a config */
#define LABEL_ACME_EMAIL LABEL_ACME "email"
#define LABEL_ACME_PROFILE LABEL_ACME "profile"
#define LABEL_ACME_EAB LABEL_ACME "eab-secret"
#define LABEL_ACME_HOOK_IMAGE LABEL_ACME "hook-image"
#define LABEL_ACME_HOOK_SECRET LABEL_ACME "hook-secret"
#define LABEL_ACME_HOOK_ZONES LABEL_ACME "hook-zones"

#define ACME_URL_DEFAULT "https://acme-v02.api.letsencrypt.org/directory"
#define ACME_URL_OFF "off"

#define LABEL_CERTS "swarm.certs" /* of a service */
#define LABEL_HOSTS_MAX 100

/* Reads a label with comma-separated host names. The results are in a, in lower
 * case, without duplicates. Fails with -EINVAL. */
int cert_label_hosts(const struct kvs *labels, const char *key, struct arena *a,
		     struct strings *ret, struct err *e);
/* These check the value of a setting, and fail with -EINVAL. */
int cert_check_url(const char *text, struct err *e);
int cert_check_email(const char *text, struct err *e);
int cert_check_hosts(const char *text, struct err *e);

#endif
