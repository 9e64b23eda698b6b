-- The subquery reads the row's pin; see sqlstore.PinName.
SELECT name, token FROM $locks l
WHERE name > UNHEX(?) AND expires_at < $now - ?
  AND (SELECT pin.expires_at > $now FROM $locks pin WHERE pin.name = CONCAT(X'02', CAST(CONVERT(SHA2(l.name, 256) USING ascii) AS BINARY))) IS NOT TRUE
ORDER BY name LIMIT 500
