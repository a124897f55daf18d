/* order.c - see order.h. */
#include "exec/oci/order.h"

#include <errno.h>
#include <signal.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "exec/os/fs.h"
#include "exec/os/signals.h"

#define F(T, m, n, k)                                                          \
	{                                                                      \
		.name = #m, .tag = (n), .offset = offsetof(T, m), .kind = (k)  \
	}
#define FT(T, m, n, k, t)                                                      \
	{                                                                      \
		.name = #m, .tag = (n), .offset = offsetof(T, m), .kind = (k), \
		.type = (t)                                                    \
	}
#define TYPE(T, f)                                                             \
	{                                                                      \
#T, sizeof(struct T), f, ARRAY_LEN(f)                          \
	}

#define H struct healthcheck
static const struct field health_fields[] = {
	F(H, test, 1, FIELD_STRINGS),	F(H, interval_ns, 2, FIELD_I64),
	F(H, timeout_ns, 3, FIELD_I64), F(H, start_period_ns, 4, FIELD_I64),
	F(H, retries, 5, FIELD_I64),	F(H, start_interval_ns, 6, FIELD_I64),
};
static const struct type health_type = TYPE(healthcheck, health_fields);

#define D struct driver
static const struct field driver_fields[] = {
	F(D, name, 1, FIELD_STRING),
	F(D, options, 2, FIELD_KVS),
};
static const struct type driver_type_here = TYPE(driver, driver_fields);

#define I struct order_image
static const struct field image_fields[] = {
	F(I, id, 1, FIELD_STRING),
	F(I, reference, 2, FIELD_STRING),
	F(I, repo_digest, 20, FIELD_STRING),
	F(I, created, 30, FIELD_I64),
	F(I, layers, 3, FIELD_STRINGS),
	F(I, entrypoint, 4, FIELD_STRINGS),
	F(I, cmd, 5, FIELD_STRINGS),
	F(I, env, 6, FIELD_STRINGS),
	F(I, user, 7, FIELD_STRING),
	F(I, working_dir, 8, FIELD_STRING),
	F(I, stop_signal, 9, FIELD_STRING),
	F(I, volumes, 10, FIELD_STRINGS),
	FT(I, healthcheck, 11, FIELD_PTR, &health_type),
	F(I, labels, 12, FIELD_KVS),
	F(I, exposed_ports, 13, FIELD_STRINGS),
};
static const struct type image_type = TYPE(order_image, image_fields);

#define O struct order
static const struct field order_fields[] = {
	F(O, task_id, 1, FIELD_STRING),
	F(O, container_id, 2, FIELD_STRING),
	F(O, name, 3, FIELD_STRING),
	F(O, hostname, 4, FIELD_STRING),
	F(O, network, 5, FIELD_STRING),
	F(O, bridge, 6, FIELD_STRING),
	F(O, address, 7, FIELD_STRING),
	F(O, gateway, 8, FIELD_STRING),
	F(O, root, 9, FIELD_STRING),
	F(O, run, 10, FIELD_STRING),
	F(O, runtime, 11, FIELD_STRING),
	F(O, self, 12, FIELD_STRING),
	F(O, labels, 13, FIELD_KVS),
	FT(O, spec, 14, FIELD_STRUCT, &task_spec_type),
	FT(O, log_driver, 15, FIELD_PTR, &driver_type_here),
	FT(O, image, 16, FIELD_STRUCT, &image_type),
	FT(O, files, 91, FIELD_LIST, &image_type),
	F(O, device, 17, FIELD_STRING),
	F(O, internal, 18, FIELD_BOOL),
	F(O, overlay_address, 19, FIELD_STRING),
	F(O, nameserver, 20, FIELD_STRING),
	F(O, owner_id, 50, FIELD_STRING),
	F(O, owner_pid, 51, FIELD_I64),
	F(O, owner_born, 52, FIELD_U64),
	F(O, cgroup_parent, 21, FIELD_STRING),
	FT(O, names, 22, FIELD_STRUCT, &expand_names_type),
	F(O, keeps_volumes, 23, FIELD_BOOL),
	F(O, keeps_unnamed, 90, FIELD_BOOL),
	FT(O, holds, 24, FIELD_LIST, &hold_type),
	F(O, is_socket_writer, 106, FIELD_BOOL),
	F(O, system, 70, FIELD_STRING),
	FT(O, policy, 40, FIELD_PTR, &host_policy_type),
	F(O, cdi_folders, 41, FIELD_STRINGS),
};
const struct type order_type = TYPE(order, order_fields);

int
order_write(const char *path, const struct order *o, struct err *e)
{
	struct buf out = { 0 };
	int r;

	model_pack(&order_type, o, &out);
	r = fs_write(path, out.p, out.len, 0600, e);
	buf_fini(&out);
	return r;
}

int
order_read(const char *path, struct arena *a, struct order *ret, struct err *e)
{
	struct buf in = { 0 };
	int r = fs_read(path, ORDER_BYTES_MAX, &in, e);

	if (r == 0)
		r = model_unpack(&order_type, in.p, in.len, a, ret, e);
	buf_fini(&in);
	if (r == 0 && ret->spec.container == NULL)
		r = err_set(e, -EINVAL, "it has no container");
	if (r < 0)
		return err_wrap(e, r, "the order %s", path);
	return 0;
}

static void
append(struct strings *to, const struct strings *from)
{
	for (uint32_t i = 0; i < from->count; i++)
		to->v[to->count++] = from->v[i];
}

int
order_argv(const struct order *o, struct arena *a, struct strings *ret,
	   struct err *e)
{
	struct strings entry = o->image.entrypoint, args = o->image.cmd;
	struct strings argv = { 0 };

	container_words(o->spec.container, &entry, &args);
	argv.v = arena_array(a, entry.count + args.count + 1, sizeof(char *));
	append(&argv, &entry);
	append(&argv, &args);
	if (argv.count == 0 || str_empty(argv.v[0]))
		return err_set(e, -EINVAL, "No command specified");
	*ret = argv;
	return 0;
}

const char *
order_cgroup_parent(const struct order *o)
{
	return str_or(o->cgroup_parent, "/swarm");
}

int
order_stop_signal(const struct order *o)
{
	const char *name =
		str_or(o->spec.container->stop_signal, o->image.stop_signal);
	int n = str_empty(name) ? SIGTERM : signal_number(name);

	return n > 0 ? n : SIGTERM;
}
