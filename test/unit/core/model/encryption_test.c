/* encryption_test.c - which addresses are public, and what is encrypted. */
#include "core/model/host/encryption.h"
#include "test/t.h"

T(only_addresses_that_the_internet_routes_are_public)
{
	static const struct {
		const char *text;
		bool is_public;
	} rows[] = {
		{ "203.0.113.1", true },  { "9.255.255.255", true },
		{ "172.32.0.1", true },	  { "100.128.0.1", true },
		{ "2001:db8::1", true },  { "10.0.0.1", false },
		{ "172.31.9.9", false },  { "192.168.1.1", false },
		{ "100.64.0.1", false },  { "127.0.0.1", false },
		{ "169.254.1.1", false }, { "0.0.0.0", false },
		{ "fd00::1", false },	  { "fe80::1", false },
		{ "::1", false },	  { "", false },
		{ "host1", false },	  { NULL, false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ(ip_text_is_public(rows[i].text), rows[i].is_public);
}

T(one_node_needs_no_encryption_and_auto_needs_a_public_one)
{
	OK(!encryption_applies(ENCRYPTION_ON, 1, true));
	OK(encryption_applies(ENCRYPTION_ON, 2, false));
	OK(!encryption_applies(ENCRYPTION_AUTO, 2, false));
	OK(encryption_applies(ENCRYPTION_AUTO, 2, true));
	OK(!encryption_applies(ENCRYPTION_OFF, 2, true));
}
