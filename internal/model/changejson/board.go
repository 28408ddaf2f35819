package changejson

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// ReadBoard is Read for a board's change.
func ReadBoard(fields Object) (c tracker.BoardChange, err error) {
	err = readObject("", fields, map[string]reader{
		"board": id(&c.Board), "version": version(&c.Version), "delete": typed(&c.Delete, "true or false"),
		"title": name(&c.Title), "card_url": text(&c.CardURL), "one_assignee": flag(&c.OneAssignee), "time_zone": text(&c.TimeZone),
		"columns": entries(&c.Columns, tracker.ColumnsMax, func(c *tracker.Column) map[string]reader {
			return map[string]reader{"id": id(&c.ID), "name": name(&c.Name), "terminal": typed(&c.Terminal, "true or false")}
		}),
		"people": entries(&c.People, tracker.BoardPeopleMax, func(p *tracker.BoardPerson) map[string]reader {
			return map[string]reader{"id": id(&p.ID), "name": name(&p.Name)}
		}),
		"labels": entries(&c.Labels, tracker.BoardLabelsMax, func(l *tracker.BoardLabel) map[string]reader {
			return map[string]reader{"id": id(&l.ID), "name": name(&l.Name), "group": name(&l.Group), "terminal": flag(&l.Terminal)}
		}),
	})
	return c, cmp.Or(err, c.Validate())
}

// name reads a display name. An integer, such as a year, stands for its digits.
func name(to *string) reader { return id(to) }

// entries reads a list of objects. readers returns those for one entry.
func entries[T any](to *[]T, most int, readers func(*T) map[string]reader) reader {
	return func(path string, value json.RawMessage) error {
		var items []json.RawMessage
		if err := typed(&items, "a list")(path, value); err != nil {
			return err
		}
		if len(items) > most {
			return tracker.Fieldf(path, "must have at most %d entries", most)
		}
		*to = make([]T, len(items))
		for i, item := range items {
			at := fmt.Sprintf("%s[%d]", path, i)
			var fields Object
			if err := typed(&fields, "an object with an id")(at, item); err != nil {
				return err
			}
			if err := readObject(at+".", fields, readers(&(*to)[i])); err != nil {
				return err
			}
		}
		return nil
	}
}
