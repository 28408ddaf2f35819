package mirror

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/text/duedate"
)

// dueValue returns the mirror's value for a due date. An issue without one has the value "none", because the
// mirror has no value at all if an earlier release wrote it.
func dueValue(date string) string { return cmp.Or(date, duedate.None) }

// dueOf is the reverse of dueValue.
func dueOf(value string) string {
	if value == duedate.None {
		return ""
	}
	return value
}
