-- The actions of haproxy.cfg that HAProxy's own language lacks. A request for
-- a ready task runs none of them, unless its service has forward auth.
local HOLD_MS, HOLD_STEP_MS = 30000, 25
local ASK_S, ANSWER_BYTES_MAX, ANSWER_HEADERS_MAX = 10, 16384, 100
local routes = Map.new("/proxy/routes.map", Map._beg)
local framing = {
	["connection"] = true, ["content-length"] = true, ["expect"] = true,
	["keep-alive"] = true, ["swarm-ask"] = true, ["te"] = true,
	["transfer-encoding"] = true, ["upgrade"] = true,
}

-- Waits until the route has a task. The route may change meanwhile.
core.register_action("hold", { "http-req" }, function(txn)
	for _ = 1, HOLD_MS / HOLD_STEP_MS do
		local route = routes:lookup(txn:get_var("txn.key")) or "closed:"
		local stopping = txn.f:stopping()

		txn:set_var("txn.route", route)
		if stopping == true or stopping == 1 or route:sub(-1) ~= "w" or
		    txn.c:nbsrv(route:match("^[^:]*")) > 0 then
			return
		end
		core.msleep(HOLD_STEP_MS)
	end
end)

-- Many servers make no difference between "-" and other signs in a name.
local function is_among(name, list)
	local plain = list:lower():gsub("_", "-")

	return plain:find("," .. name:gsub("%W", "-") .. ",", 1, true) ~= nil
end

-- Removes the headers in list, which is ",NAME,NAME,".
local function drop(txn, list)
	for name in pairs(txn.http:req_get_headers()) do
		if is_among(name, list) then
			txn.http:req_del_header(name)
		end
	end
	txn:set_var("txn.dropped", true)
end
core.register_action("drop", { "http-req" }, drop, 1)

-- With HTTP/1.0, the answer has no chunks and ends with the connection.
local function question(txn, key, host, path)
	local lines = { "GET " .. path .. " HTTP/1.0", "swarm-ask: " .. key }
	local headers = txn.http:req_get_headers()

	headers["x-forwarded-host"] = { txn:get_var("txn.host") }
	headers["x-forwarded-method"] = { txn.sf:method() }
	headers["x-forwarded-uri"] = { txn.sf:pathq() }
	headers["x-original-url"], headers["x-original-method"] = nil, nil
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

-- Forward auth. Only a status of 2xx sets txn.allowed, so any failure in here
-- keeps the route closed. The client gets each other answer.
core.register_action("ask", { "http-req" }, function(txn, key, host, path, list)
	local socket = core.tcp()

	socket:settimeout(ASK_S)
	if not socket:connect("unix@/proxy/ask") then
		return
	end
	socket:send(question(txn, key, host, path))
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
	drop(txn, list)
	for _, h in ipairs(headers or {}) do
		if is_among(h[1], list) then
			txn.http:req_add_header(h[1], h[2])
		end
	end
	txn:set_var("txn.allowed", status ~= nil)
end, 4)
