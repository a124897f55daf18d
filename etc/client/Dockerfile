# The client image: swarm with ssh, git and Docker's client. install.sh builds
# it, and puts the programs for amd64 and arm64 beside this file.
ARG BASE=docker.io/library/debian:13-slim
FROM $BASE
# Another base image may bring these tools itself.
RUN command -v docker >/dev/null || { \
	apt-get update && \
	apt-get install -y --no-install-recommends ca-certificates docker-buildx \
		docker-cli git openssh-client && \
	rm -rf /var/lib/apt/lists; }
COPY swarm-amd64 swarm-arm64 /usr/local/bin/
COPY entry.sh /usr/local/bin/entry.sh
RUN ln -s "swarm-$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')" \
	/usr/local/bin/swarm
ENTRYPOINT ["/usr/local/bin/entry.sh"]
