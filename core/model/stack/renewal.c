/* renewal.c - see renewal.h. */
#include "core/model/stack/renewal.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct renewed_volume
LOCAL_TYPE(renewed_volume, "RenewedVolume",
	STRING(id, "ID", 1, 0),
	U64(slot, "Slot", 2, 0),
	STRING(node_id, "NodeID", 3, 0),
	U64(epoch, "Epoch", 4, 0),
	BOOL(is_done, "IsDone", 5, 0));
#undef THIS

#define THIS struct volume_renewal
TYPE(volume_renewal, "VolumeRenewal",
	U64(force_update, "ForceUpdate", 1, 0),
	LIST(volumes, "Volumes", 2, 0, renewed_volume));
#undef THIS
/* clang-format on */
