/* identity_label.c - moves the data path to the address in the node's label. */
#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/node/member/identity_impl.h"
#include "core/node/member/member.h"

void
identity_follow_label(struct node *n, const struct node_spec *spec)
{
	const char *wanted = kvs_get(&spec->labels, LABEL_DATA_PATH_ADDR);
	char found[IP_TEXT_MAX];
	struct addresses a;
	struct err ignored;

	if (n->identity == NULL || str_empty(wanted) ||
	    str_eq(wanted, n->identity->addresses.data_path) ||
	    addr_data_path(wanted, &n->host.addrs, found, &ignored) < 0)
		return;
	a = n->identity->addresses;
	a.data_path = wanted;
	identity_set_addresses(n, &a);
	identity_store(n);
	identity_address(n);
}
