package conn

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// CheckCapitals returns an error if the database exists only with other capitals. MongoDB then
// refuses writes, but answers reads as if the database were empty. Once the name is known to be
// right, or the server refuses to list its databases, it sends no more requests.
func (c *Client) CheckCapitals(ctx context.Context) error {
	if c.nameChecked.Load() || lockerr.IsPatient(ctx) {
		return nil
	}
	reply, err := c.ReadAdmin(ctx, bson.D{
		{Key: "listDatabases", Value: 1},
		{Key: "nameOnly", Value: true},
		{Key: "filter", Value: bson.M{"name": bson.Regex{Pattern: "^" + regexp.QuoteMeta(c.Config.Database) + "$", Options: "i"}}},
	})
	type entry struct{ Name string }
	var list []entry
	_ = reply.Lookup("databases").Unmarshal(&list) // A reply without the list proves nothing.
	switch {
	case slices.Contains(list, entry{c.Config.Database}):
		c.nameChecked.Store(true)
	case Code(err) != 0: // Locks must work without this command.
		c.nameChecked.Store(lockerr.IsPermanentRefusal(err))
		return nil
	case len(list) > 0:
		return c.otherCapitalsError()
	}
	return err
}

func (c *Client) otherCapitalsError() error {
	return fmt.Errorf("%w: the database %q exists with other capitals; write its name exactly", driver.ErrRefused, c.Config.Database)
}
