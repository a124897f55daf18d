-- The actions of haproxy.cfg that HAProxy's own language lacks. The usual
-- request runs none of them, unless its service has forward auth.
local HOLD_MS, HOLD_STEP_MS = 30000, 25
local ASK_S, ANSWER_BYTES_MAX, ANSWER_HEADERS_MAX = 40, 16384, 100
local KNOCK_S, KNOCK_EVERY_S = 0.4, 5
local TAKEN_BYTES_MAX = 12288
local DECODINGS_MAX, HOPS_MAX, UNKNOWN = 3, 32, "0.0.0.0"
-- The fields of a route.
local FLAGS, USERS, BODY, DROPPED, ASK, PAGE, RETRY = 2, 4, 5, 6, 7, 11, 13
local ALLOW, DENY, PASS = 3, 8, 12
local routes = Map.new("/proxy/routes.map", Map._beg)
local peers = Map.new("/proxy/peers.map", Map._ip)

local function set_of(words)
	local set = {}

	for word in words:gmatch("[^%s,]+") do
		set[word] = true
	end
	return set
end

local function field(line, nth)
	return line:match("^" .. ("[^:]*:"):rep(nth - 1) .. "([^:]*)") or ""
end

local function of_route(txn, nth)
	return field(txn:get_var("txn.route"), nth)
end

-- ---- tasks -----------------------------------------------------------------

local function asked(route)
	return routes:lookup(field(route, ASK) .. "/")
end

local function lacks_task(txn, line)
	return line and field(line, FLAGS):find("w") and
	    txn.c:nbsrv(line:match("^[^:+]*")) == 0
end

-- Waits until the route and its service for forward auth have a task. The
-- route may change meanwhile.
core.register_action("hold", { "http-req" }, function(txn)
	for _ = 1, HOLD_MS / HOLD_STEP_MS do
		local route = routes:lookup(txn:get_var("txn.key")) or "closed:"
		local stopping = txn.f:stopping()

		txn:set_var("txn.route", route)
		if stopping == true or stopping == 1 or not
		    (lacks_task(txn, route) or lacks_task(txn, asked(route))) then
			return
		end
		core.msleep(HOLD_STEP_MS)
	end
end)

-- ---- the health check ------------------------------------------------------

local function accepts(address)
	local socket = core.tcp()

	socket:settimeout(KNOCK_S)
	local is_open = socket:connect(address)

	socket:close()
	return is_open
end

-- See health_quorum() for the text.
local function has_quorum(text)
	local missing, left = tonumber(text:match("^%d+")), select(2, text:gsub("%+", ""))

	for address in text:gmatch("%+([^+]*)") do
		if missing > 0 and missing <= left and accepts(address) then
			missing = missing - 1
		end
		left = left - 1
	end
	return missing == 0
end

-- Runs only while the daemon is gone. If the managers are gone too, no other
-- proxy is more current. Few checks wait for the knocks, however many come.
core.register_action("quorum", { "http-req" }, function(txn)
	local now_s = core.now().sec

	if math.abs(now_s - (txn:get_var("proc.knocked") or 0)) >= KNOCK_EVERY_S then
		txn:set_var("proc.knocked", now_s)
		txn:set_var("proc.left_behind", has_quorum(txn:get_var("proc.quorum")))
	end
end)

-- ---- paths -----------------------------------------------------------------

-- The characters that become ASCII in another case, and those that are trimmed.
local folded = {
	["\u{DF}"] = "ss", ["\u{130}"] = "i", ["\u{131}"] = "i",
	["\u{17F}"] = "s", ["\u{1E9E}"] = "ss", ["\u{212A}"] = "k",
	["\u{FB00}"] = "ff", ["\u{FB01}"] = "fi", ["\u{FB02}"] = "fl",
	["\u{FB03}"] = "ffi", ["\u{FB04}"] = "ffl", ["\u{FB05}"] = "st",
	["\u{FB06}"] = "st", ["\u{85}"] = "", ["\u{A0}"] = "", ["\u{307}"] = "",
	["\u{FEFF}"] = "",
}
for byte = 0x21, 0x7E do -- the forms of full width
	folded[utf8.char(byte + 0xFEE0)] = string.char(byte)
end

local function unescape(hex)
	return string.char(tonumber(hex, 16))
end

local function decode(segment)
	for _ = 1, DECODINGS_MAX do
		segment = segment:gsub("%%(%x%x)", unescape)
		segment = segment:gsub("[\xC2-\xF4][\x80-\xBF]+", folded)
	end
	return (segment:gsub("\\", "/"))
end

-- Returns the path as the most lenient program reads it, with a last slash; and
-- whether lenient programs would differ: some take what follows a first "//"
-- for a host, and some end a parameter at an escaped slash.
local function loosest(path)
	local names, is_vague = { "" }, false

	for segment in path:gmatch("[^/]+") do
		local text = decode(segment)
		local parameter = text:find(";", 1, true)

		is_vague = is_vague or parameter and text:find("/", parameter, true)
		for part in (text .. "/"):gmatch("([^/]*)/") do
			local name = part:match("^[^;?#\0]*"):gsub("[%c \x85\xA0]", "")

			is_vague = is_vague or name == ".." or name == "" and #names == 1
			names[#names + 1] = name:match("^.*[^.]")
		end
	end
	return table.concat(names, "/") .. "/", is_vague
end

-- Returns the key for a path, which is that of a wildcard if the host lacks it.
local function key_of(kind, host, path)
	local key = kind .. host .. path

	return routes:lookup(key) and key or
	    kind .. host:gsub("^[^.]*", "*", 1) .. path
end

local function begins_with_any(path, spellings)
	for spelling in spellings:gmatch("[^,]+") do
		if path:sub(1, #spelling) == spelling then
			return true
		end
	end
	return false
end

-- Sets txn.clear if the path cannot be read as that of another route. Slashes
-- are merged if that helps, or if the path begins with two.
core.register_action("spell", { "http-req" }, function(txn)
	local host, path = txn:get_var("txn.host"), txn:get_var("txn.path")
	local strict, reading, is_vague = of_route(txn, FLAGS):find("g"), loosest(path)
	local merged = path:gsub("//+", "/")
	local spellings = routes:lookup(key_of("~fold:", host, reading:lower()))
	local other = spellings and not begins_with_any(path .. "/", spellings) and
	    (strict or begins_with_any(reading, spellings))

	if strict and is_vague or
	    other and not begins_with_any(merged .. "/", spellings) then
		return
	elseif other or path:find("^//") then
		local key = key_of("", host, merged .. "/")

		txn.http:req_set_path(merged)
		txn:set_var("txn.key", key)
		txn:set_var("txn.route", routes:lookup(key) or "closed:")
	end
	txn:set_var("txn.clear", true)
end)

-- ---- clients ---------------------------------------------------------------

local function address_of(hop)
	return hop:match("^%d+%.%d+%.%d+%.%d+$") or
	    hop:match("^(%d+%.%d+%.%d+%.%d+):%d+$") or
	    hop:match("^%[([%x:.]+)%]") or hop:match("^%x*:%x*:[%x:.]*$")
end

-- Follows X-Forwarded-For back through the trusted proxies.
core.register_action("client", { "http-req" }, function(txn)
	for nth = 1, HOPS_MAX do
		local hop = txn.f:req_hdr("x-forwarded-for", -nth)
		local client = hop and address_of(hop)

		if hop == nil and nth > 1 then
			return
		end
		txn:set_var("txn.client", client or UNKNOWN)
		if not (client and peers:lookup(client) or ""):find("t") then
			return
		end
	end
end)

-- Returns the 32 digits by which the lists have an address, or nil.
local function hex_of(address)
	local packed = address:gsub("(%d+)%.(%d+)%.(%d+)%.(%d+)$", function(...)
		for _, byte in ipairs({ ... }) do
			if #byte > 3 or tonumber(byte) > 255 then
				return nil
			end
		end
		return (address:find(":") and "%02X%02X:%02X%02X" or
		    "::FFFF:%02X%02X:%02X%02X"):format(...)
	end)
	local function digits(part)
		return (part:gsub("(%x+):?", function(group)
			return ("0"):rep(4 - #group) .. group:upper()
		end))
	end
	local head, tail = packed:match("^(.-)::(.*)$")

	if head then
		head, tail = digits(head), digits(tail)
		packed = head .. ("0"):rep(32 - #head - #tail) .. tail
	else
		packed = digits(packed)
	end
	return #packed == 32 and packed:match("^%x+$") or nil
end

-- As in haproxy.cfg, a subnet admits a peer only if it is as narrow as its own.
local function is_listed(list, address)
	local hex = hex_of(address)
	local bits = hex and routes:lookup(list .. ":" .. hex)

	return bits and tonumber(bits) >=
	    tonumber(field(peers:lookup(address) or "0", 1))
end

local client_headers = set_of([[
	x-forwarded-for x-real-ip cf-connecting-ip true-client-ip
]])

-- Returns the addresses for which the request says that it was forwarded. Of a
-- trusted peer, only X-Forwarded-For counts, without the trusted proxies.
local function origins_of(txn)
	local headers, all = txn.http:req_get_headers(), {}
	local is_trusted = txn:get_var("sess.trusted")
	local function add(hop)
		local address = address_of(hop) or "unknown"

		if hop ~= "" and not (is_trusted and hex_of(address) and
		    (peers:lookup(address) or ""):find("t")) then
			all[#all + 1] = address
		end
	end

	for name in pairs(is_trusted and { ["x-forwarded-for"] = true } or
	    client_headers) do
		for _, line in pairs(headers[name] or {}) do
			line:gsub("[^%s,]+", add)
		end
	end
	for _, line in pairs(not is_trusted and headers.forwarded or {}) do
		line:lower():gsub('%f[%w]for="?([^%s,;"]*)', add)
	end
	return all
end

local function has_denied(list, all)
	for _, address in ipairs(list ~= "" and all or {}) do
		local hex = hex_of(address)

		if hex and routes:lookup(list .. ":" .. hex) then
			return true
		end
	end
	return false
end

core.register_action("origins", { "http-req" }, function(txn)
	local all = origins_of(txn)

	if not has_denied(of_route(txn, DENY), all) then
		txn:set_var("txn.origin_undenied", true)
	end
	for name, nth in pairs({ allowed = ALLOW, passes = PASS }) do
		local list = of_route(txn, nth)
		local matches = list ~= "" and #all <= HOPS_MAX

		for _, address in ipairs(all) do
			matches = matches and is_listed(list, address)
		end
		if matches then
			txn:set_var("txn.origin_" .. name, true)
		end
	end
end)

-- Programs take these for the client's address, the URL, or a proxy to use.
local forged = set_of([[
	cf-connecting-ip cf-connecting-ipv6 client-ip cloudfront-viewer-address
	fastly-client-ip fly-client-ip forwarded forwarded-for proxy
	proxy-client-ip true-client-ip wl-proxy-client-ip x-azure-clientip
	x-client-ip x-cluster-client-ip x-envoy-external-address
	x-envoy-original-path x-forwarded x-host x-original-forwarded-for
	x-original-host x-original-method x-original-uri x-original-url
	x-originating-ip x-real-ip x-remote-addr x-remote-ip x-rewrite-url
]])

-- Many servers make no difference between "-" and other signs in a name.
local function plain(name)
	return (name:lower():gsub("[^%w,]", "-"))
end

local function drop(txn, names, prefix)
	for name in txn.sf:req_hdr_names():gmatch("[^,]+") do
		if names[plain(name)] or prefix and plain(name):find(prefix) then
			txn.http:req_del_header(name)
		end
	end
end

core.register_action("unforge", { "http-req" }, function(txn)
	drop(txn, forged, "^x%-forwarded%-")
	txn:set_var("txn.genuine", true)
end)

core.register_action("drop", { "http-req" }, function(txn)
	drop(txn, set_of(plain(of_route(txn, DROPPED))))
	txn:set_var("txn.dropped", true)
end)

-- ---- guards ----------------------------------------------------------------

-- Answers with the maintenance page. A rule would escape its line breaks.
core.register_action("rest", { "http-req" }, function(txn)
	local parts, key = {}, of_route(txn, PAGE) .. "/"

	while routes:lookup(key .. #parts) do
		parts[#parts + 1] = txn.sc:b64dec(routes:lookup(key .. #parts))
	end
	txn:done({ status = 503, body = table.concat(parts), headers = {
		["cache-control"] = { "no-store" },
		["content-type"] = { "text/html; charset=utf-8" },
		["retry-after"] = { of_route(txn, RETRY) },
	} })
end)

-- A rule can only name a fixed list of users.
core.register_action("login", { "http-req" }, function(txn)
	txn:set_var("txn.right", false)
	local right = txn.f:http_auth(of_route(txn, USERS))

	txn:set_var("txn.right", right == true or right == 1)
end)

-- Counts a body that does not declare its length.
local Count = { id = "count", flags = filter.FLT_CFG_FL_HTX }
Count.__index = Count

function Count.new()
	return setmetatable({}, Count)
end

function Count:start_analyze(txn, channel)
	if not channel:is_resp() then
		self.left = tonumber(of_route(txn, BODY))
		filter.register_data_filter(self, channel)
	end
end

function Count:http_payload(_, message)
	self.left = self.left - #(message:body() or "")
	if self.left < 0 then
		error("a body exceeds max_body", 0)
	end
end
core.register_filter("count", Count, function(class) return class end)

-- ---- forward auth ----------------------------------------------------------

local framing = set_of([[
	connection content-length expect keep-alive swarm-ask te
	transfer-encoding upgrade
]])

-- With HTTP/1.0, the answer has no chunks and ends with the connection.
local function question(txn, host, path)
	local lines = { "GET " .. path .. " HTTP/1.0",
	    "swarm-ask: " .. of_route(txn, ASK) .. "/" }
	local port = txn.sf:req_fhdr("host"):match(":%d+$") or ""
	local headers = txn.http:req_get_headers()

	headers["x-forwarded-host"] = { txn:get_var("txn.host") .. port }
	headers["x-forwarded-method"] = { txn.sf:method() }
	headers["x-forwarded-uri"] = { txn.sf:pathq() }
	headers["host"] = { host }
	for name, values in pairs(headers) do
		for i = 0, framing[name] and -1 or #values do
			lines[#lines + 1] = values[i] and name .. ": " .. values[i]
		end
	end
	return table.concat(lines, "\r\n") .. "\r\n\r\n"
end

-- Returns the status and the headers, or nothing.
local function read_head(socket)
	local status = (socket:receive("*l") or ""):match("^HTTP/1%.%d (%d+)")
	local headers = {}

	for _ = 0, status and ANSWER_HEADERS_MAX or -1 do
		local line = socket:receive("*l")
		local name, value = (line or ""):match("^([^:]+): *(.*)")

		if line == "" then
			return tonumber(status), headers
		elseif not name then
			return
		elseif not framing[name:lower()] then
			headers[#headers + 1] = { name:lower(), value }
		end
	end
end

-- HAProxy silently leaves out an added header for which it has no room.
local function fits(headers, names)
	local size = 0

	for _, h in ipairs(headers) do
		if names[plain(h[1])] or h[1] == "set-cookie" then
			size = size + #h[1] + #h[2]
		end
	end
	if size > TAKEN_BYTES_MAX then
		core.Warning("forward auth has set more than 12 KiB of cookies " ..
			"and headers, so the request is refused: set fewer")
	end
	return size <= TAKEN_BYTES_MAX
end

local function take_headers(txn, headers, names)
	local cookies = {}

	drop(txn, names)
	for _, h in ipairs(headers) do
		if names[plain(h[1])] then
			txn.http:req_add_header(h[1], h[2])
		end
		if h[1] == "set-cookie" then
			cookies[#cookies + 1] = h[2]
		end
	end
	if #cookies > 0 then
		txn:set_var("txn.cookies", table.concat(cookies, "\n"))
	end
end

-- Only a status of 2xx sets txn.allowed, so any failure in here
-- keeps the route closed. The client gets each other answer.
core.register_action("ask", { "http-req" }, function(txn)
	local line = asked(txn:get_var("txn.route"))
	local list, host, path = line:match("^[^:]*:[^:]*:([^:]*):([^/]*)(.*)")
	local socket = core.tcp()

	socket:settimeout(ASK_S)
	if not socket:connect("unix@/proxy/ask") then
		return
	end
	socket:send(question(txn, host, path))
	local status, headers = read_head(socket)
	if status and status // 100 ~= 2 then
		local reply = txn:reply({ status = status })

		for _, h in ipairs(headers) do
			reply:add_header(h[1], h[2])
		end
		reply:set_body(socket:receive(ANSWER_BYTES_MAX) or "")
		socket:close()
		return txn:done(reply)
	end
	socket:close()
	local names = set_of(plain(list))

	if status and fits(headers, names) then
		take_headers(txn, headers, names)
		txn:set_var("txn.allowed", true)
	end
end)

-- The service may have renewed the session.
core.register_action("renew", { "http-res" }, function(txn)
	for cookie in txn:get_var("txn.cookies"):gmatch("[^\n]+") do
		txn.http:res_add_header("set-cookie", cookie)
	end
end)
