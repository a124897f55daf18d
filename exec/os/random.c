/* random.c - see random.h. */
#include "exec/os/random.h"

#include <errno.h>
#include <sys/random.h>

#include "core/base/check.h"

void
random_fill(void *ret, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = getrandom((char *)ret + done, len - done, 0);

		if (n < 0 && errno != EINTR)
			fatal("cannot get random bytes from the kernel");
		done += n > 0 ? (size_t)n : 0;
	}
}

uint64_t
random_u64(void)
{
	uint64_t v;

	random_fill(&v, sizeof(v));
	return v;
}

void
random_hex(char *ret, size_t size)
{
	random_fill(ret, size - 1);
	for (size_t i = 0; i < size - 1; i++)
		ret[i] = "0123456789abcdef"[ret[i] & 15];
	ret[size - 1] = '\0';
}

void
random_with(const char *prefix, char *ret, size_t size)
{
	random_hex(ret, size);
	for (size_t i = 0; prefix[i] != '\0'; i++)
		ret[i] = prefix[i];
}
