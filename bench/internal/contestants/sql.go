package contestants

import "database/sql"

// sqlConnections is the size of a SQL baseline's pool.
const sqlConnections = 16

// changedRow returns an error if a statement failed or had no effect.
func changedRow(rows int64, err error) error {
	if err == nil && rows == 0 {
		return sql.ErrNoRows
	}
	return err
}
