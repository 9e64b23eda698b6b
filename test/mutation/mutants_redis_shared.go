package main

var (
	readerSeries = test{redisScripts, "TestSeriesMatchesGeneralForm/hash/readers"}
	permitSeries = test{redisScripts, "TestSeriesMatchesGeneralForm/hash/permits"}
)

// redisSharedMutants are in the fast paths for readers and permits.
var redisSharedMutants = []mutant{
	{"a fast reader passes a waiting writer", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", " and try('PTTL', stem .. 'queue') == -2", ""},
	}},
	{"a fast reader ignores the lock's mode", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", " and try('HGET', lock, 'mode') == 'read'", ""},
	}},
	{"a fast reader overlooks expired readers", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", "[2] * 1000 > now", "[2]"},
	}},
	{"a fast reader uses another lock's count", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", " and known.lock == lock", ""},
	}},
	{"a fast reader uses an outdated count", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", "known.next == number and ", ""},
	}},
	{"a fast reader releases another's hold", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", "try('HDEL', lock, owner) == 1", "try('HDEL', lock, owner)"},
	}},
	{"a fast reader ignores the deadline", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", " and now <= deadline", ""},
	}},
	{"a fast reader replaces its own record", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", "ttl, 'NX')", "ttl)"},
	}},
	{"a fast reader shortens the lock", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", "readers == 0 or expiry > known.expiry", "true"},
	}},
	{"a fast reader leaves its TTL behind", readerSeries, []edit{
		{redisScripts + "lua/rw/usual.lua", "try('PEXPIRE', lock, left)", ""},
	}},
	{"a fast permit passes a waiter", permitSeries, []edit{
		{redisScripts + "lua/sem/usual.lua", "queueTTL == -2 and not plusOne", "not releases and not plusOne"},
	}},
	{"a fast permit's release frees all holds", permitSeries, []edit{
		{redisScripts + "lua/sem/usual.lua", "#members == 1", "#members >= 1"},
	}},
	{"a fast permit releases another's hold", permitSeries, []edit{
		{redisScripts + "lua/sem/usual.lua", " and string.find(members[1], owner .. ' ', 1, true) == 1", ""},
	}},
	{"a fast permit counts as one", permitSeries, []edit{
		{redisScripts + "lua/sem/usual.lua", "'-' .. permits", "'-1'"},
	}},
	{"a fast permit ignores the deadline", permitSeries, []edit{
		{redisScripts + "lua/sem/usual.lua", " and now <= deadline", ""},
	}},
	{"a further fast permit exceeds the limit", permitSeries, []edit{
		{redisScripts + "lua/sem/repeated.lua", "used <= s.limit and ", ""},
	}},
	{"a further fast permit outlasts its semaphore", permitSeries, []edit{
		{redisScripts + "lua/sem/repeated.lua", " and expiry <= s.last", ""},
	}},
	{"a further fast permit repeats a token", permitSeries, []edit{
		{redisScripts + "lua/sem/repeated.lua", "added == 0, s.token + 1", "added == 0, s.token"},
	}},
	{"a further fast permit ignores its floor", permitSeries, []edit{
		{redisScripts + "lua/sem/repeated.lua", " and s.token >= floor", ""},
	}},
	{"a further fast permit stays counted after its release", permitSeries, []edit{
		{redisScripts + "lua/sem/repeated.lua", "s.used - s.permits, true", "s.used - s.permits, false"},
	}},
}
