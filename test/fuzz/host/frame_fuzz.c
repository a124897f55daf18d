/* frame_fuzz.c - packets of ARP and neighbour discovery: an address that is
 * read from one is read again from the packets that are written for it. */
#include <net/ethernet.h>
#include <string.h>

#include "core/base/check.h"
#include "net/floating/frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
reads_as(struct frame f, enum frame_meaning meaning, const struct ip *ip)
{
	struct ip got;

	check(frame_interpret(&f, &got) == meaning);
	check(memcmp(&got, ip, sizeof(got)) == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct frame f = { size % 2 ? ETH_P_ARP : ETH_P_IPV6,
			   .len = min_u64(size, FRAME_MAX) };
	struct ip ip, any;

	memcpy(f.p, data, f.len);
	if (frame_interpret(&f, &ip) == FRAME_OTHER || ip_is_any(&ip))
		return 0;
	check(ip_is_v4(&ip) == (f.protocol == ETH_P_ARP));
	any = ip_any(&ip);
	reads_as(frame_answer(data, &ip), FRAME_CLAIM, &ip);
	reads_as(frame_question(data, &any, &ip), FRAME_PROBE, &ip);
	return 0;
}
