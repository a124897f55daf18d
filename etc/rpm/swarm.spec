# The .rpm does what the scripts of etc/deb do. etc/package.sh stages its files,
# and defines the macros that begin with swarm_.

# The program is static and stripped: rpmbuild is to take the files as they are.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# The same bytes on any host, at any time; and formats that rpm 4.14 reads.
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global _binary_payload w6.xzdio
%global _binary_filedigest_algorithm 8

Name: swarm
Version: %{swarm_version}
Release: 1
Summary: Container cluster in one binary
License: Apache-2.0
AutoReqProv: no
Requires: ca-certificates
Requires(post): /usr/sbin/groupadd
# Only a weak dependency: Docker's instructions begin with the removal of runc,
# which would take this package along, and so stop all containers.
Recommends: (runc or crun or containerd.io)
Recommends: kmod, tzdata
Suggests: btrfs-progs, restic

%description
%include %{swarm_parts}/description

%install
cp -a "%{swarm_parts}/stage/." "%{buildroot}"

# $1 is the number of versions that are installed afterwards. An upgrade restarts
# the daemon, unless it is stopped and disabled; the containers go on.
%post
groupadd --force --system swarm
[ "$1" -gt 1 ] || systemctl --quiet enable swarm.service || true
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
	if systemctl --quiet is-enabled swarm.service; then
		systemctl restart swarm.service || true
	else
		systemctl try-restart swarm.service || true
	fi
fi
%include %{swarm_parts}/earlier

%preun
[ "$1" = 0 ] || exit 0
systemctl --quiet disable swarm.service || true
if [ -d /run/systemd/system ]; then
	systemctl stop swarm.service || true
fi
/usr/bin/swarm host-down || true
/usr/bin/swarm host-clean || true

# The package does not own /var/lib/swarm, so rpm never touches it.
%postun
[ "$1" = 0 ] || exit 0
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
[ ! -d /var/lib/swarm ] ||
	echo "swarm: volumes, images and the host's membership are kept in /var/lib/swarm"

%files
%defattr(-,root,root,-)
/usr/bin/swarm
/usr/lib/systemd/system/swarm.service
/usr/share/bash-completion/completions/swarm
/usr/share/fish/vendor_completions.d/swarm.fish
/usr/share/zsh/site-functions/_swarm
/usr/share/doc/swarm
/usr/share/man/man*/*
%license /usr/share/licenses/swarm
