-- Returns "ok" or descriptions of the damage.
PRAGMA quick_check(3);
