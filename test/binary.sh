#!/bin/sh
# binary.sh - ./swarm is static, hardened and small.
cd "$(dirname "$0")/.." || exit 1
bin=${1:-./swarm}
bad=0
say() {
	echo "binary: $*"
	bad=1
}
readelf -d "$bin" | grep -q NEEDED && say "$bin needs shared libraries"
readelf -l "$bin" | grep -q INTERP && say "$bin needs a loader"
readelf -h "$bin" | grep -q 'DYN' || say "$bin is not position independent"
readelf -l "$bin" | grep -q GNU_RELRO || say "$bin has no RELRO"
readelf -d "$bin" | grep -q 'BIND_NOW\|NOW' || say "$bin binds lazily"
readelf -lW "$bin" | grep GNU_STACK | grep -q RWE && say "its stack is executable"
readelf -d "$bin" | grep -q TEXTREL && say "$bin has text relocations"
readelf -SW "$bin" | grep -q ' \.debug_info' && say "$bin is not stripped"
# The linker takes the first of two such functions, and says nothing.
twice=$(nm -g --defined-only build/gcc/lib*.a | awk 'NF == 3 { print $3 }' |
	sort | uniq -d)
[ -z "$twice" ] || say "two files define: $twice"
size=$(stat -c %s "$bin")
[ "$size" -le 8000000 ] || say "$bin is $size bytes (8000000)"
echo "$bin: $size bytes"
exit $bad
