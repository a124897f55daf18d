/* greeting_fuzz.c - any bytes as a task's first answer. */
#include "core/base/check.h"
#include "core/proxy/greeting.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static bool
is_of(int protocol, struct bytes answer)
{
	return greeting_is_answered(
		&(struct proxy_gate){ .protocol = protocol }, answer);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	const struct bytes answer = { p, len };

	check(!is_of(ROUTE_H2C, answer) || len > 3);
	check(!is_of(ROUTE_HTTP, answer) || !is_of(ROUTE_HTTPS, answer));
	return 0;
}
