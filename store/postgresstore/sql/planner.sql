-- A plan is cached while the table may be tiny, and must stay good when it grows. An
-- index scan also locks rows in the order of their names. $1 limits the settings to the
-- transaction.
SELECT set_config('enable_seqscan', 'off', $1), set_config('enable_bitmapscan', 'off', $1),
    set_config('plan_cache_mode', 'force_generic_plan', $1), set_config('jit', 'off', $1)
