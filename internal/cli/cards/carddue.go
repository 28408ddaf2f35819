package cards

import (
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/text/duedate"
)

// dueFlag is a card's due date.
type dueFlag struct {
	Due *string `env:"-" help:"The due date: a date such as 2027-03-31, a time ahead such as 3d, or none." placeholder:"DATE"`
}

// setDue adds the due date to a request. A time ahead counts in the user's own zone.
func (f *dueFlag) setDue(body output.Item) error {
	if f.Due == nil {
		return nil
	}
	date, err := duedate.Resolve(*f.Due, time.Now())
	if err != nil {
		return fmt.Errorf("--due: %w", err)
	}
	body["due"] = date
	return nil
}
