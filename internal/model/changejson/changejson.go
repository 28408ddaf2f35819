// Package changejson reads a card's change from JSON, for the API and for card_outbox.
package changejson

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// MaxBytes limits a change before its texts are cut.
const MaxBytes = 8 << 20

// Object has the fields of a JSON object.
type Object map[string]json.RawMessage

// reader stores the value of the field at a path.
type reader func(path string, value json.RawMessage) error

// Read returns a valid change, or a *tracker.FieldError and the fields that could be read. null counts as absent.
func Read(fields Object) (c tracker.CardChange, err error) {
	err = readObject("", fields, map[string]reader{
		"key": id(&c.Key), "version": version(&c.Version), "actor": id(&c.Actor),
		"create": content(&c.Create), "import": content(&c.Import), "delete": flag(&c.Delete),
		"board": id(&c.Board), "move": id(&c.Move),
		"add_labels": ids(&c.AddLabels), "remove_labels": ids(&c.RemoveLabels), "assign": ids(&c.Assign), "unassign": ids(&c.Unassign),
		"title": text(&c.Title), "body": text(&c.Body), "due": text(&c.Due), "comment": text(&c.Comment),
		"display_name": optionalID(&c.DisplayName), "url": text(&c.URL), "remove_due": flag(&c.RemoveDue), "locked": flag(&c.Locked),
		"bulk": id(&c.Bulk), "state": state(&c.State),
		"at": instant(&c.At), "cause": id(&c.Cause), "refusal": flag(&c.Refusal),
	})
	return c, cmp.Or(err, c.Validate())
}

func readObject(prefix string, fields Object, readers map[string]reader) (first error) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		switch read := readers[name]; {
		case string(fields[name]) == "null":
		case read == nil:
			known := strings.Join(slices.Sorted(maps.Keys(readers)), ", ")
			first = cmp.Or(first, tracker.Fieldf(fmt.Sprintf("%.60q", prefix+name), "unknown field: use %s", known))
		default:
			first = cmp.Or(first, read(prefix+name, fields[name]))
		}
	}
	return first
}

func content(to **tracker.CardContent) reader {
	return func(path string, value json.RawMessage) error {
		var fields Object
		if err := typed(&fields, "an object")(path, value); err != nil {
			return err
		}
		c := new(tracker.CardContent)
		*to = c
		return readObject(path+".", fields, map[string]reader{
			"board": id(&c.Board), "column": id(&c.Column), "title": text(&c.Title), "body": text(&c.Body), "due": text(&c.Due),
			"labels": ids(&c.Labels), "assignees": ids(&c.Assignees), "blocked_by": ids(&c.BlockedBy), "links": ids(&c.Links),
			"display_name": id(&c.DisplayName), "url": text(&c.URL), "locked": flag(&c.Locked),
			"author": id(&c.Author), "active_at": instant(&c.ActiveAt), "created_at": instant(&c.CreatedAt),
		})
	}
}

func state(to **tracker.CardState) reader {
	return func(path string, value json.RawMessage) error {
		var fields Object
		if err := typed(&fields, "an object")(path, value); err != nil {
			return err
		}
		s := new(tracker.CardState)
		*to = s
		return readObject(path+".", fields, map[string]reader{
			"column": id(&s.Column), "labels": ids(&s.Labels), "assignees": ids(&s.Assignees), "due": text(&s.Due), "locked": flag(&s.Locked),
		})
	}
}

// typed replaces the error of encoding/json, which may repeat the value.
func typed[T any](to *T, want string) reader {
	return func(path string, value json.RawMessage) error {
		if json.Unmarshal(value, to) != nil {
			return tracker.Fieldf(path, "must be %s", want)
		}
		return nil
	}
}

func text[T string | *string](to *T) reader { return typed(to, "a string") }

func flag[T bool | *bool](to *T) reader { return typed(to, "true or false") }

func instant(to *time.Time) reader { return typed(to, "a time such as 2027-03-31T09:30:00Z") }

var integerForm = lazyregexp.MustCompile(`^-?[0-9]+$`)

// integer returns the digits of a whole number. It also accepts 17.0, up to the size at which that is exact.
func integer(value json.RawMessage) (digits string, ok bool) {
	if integerForm.MatchString(string(value)) {
		return string(value), true
	}
	n, err := strconv.ParseFloat(string(value), 64)
	if err != nil || n != math.Trunc(n) || math.Abs(n) >= 1<<53 {
		return "", false
	}
	return strconv.FormatInt(int64(n), 10), true
}

func version(to *int64) reader {
	return func(path string, value json.RawMessage) error {
		digits, _ := integer(value)
		return typed(to, "an integer")(path, json.RawMessage(digits))
	}
}

// id reads a string, or an integer as its digits.
func id(to *string) reader {
	return func(path string, value json.RawMessage) error {
		if digits, ok := integer(value); ok {
			*to = digits
			return nil
		}
		return typed(to, "a string or an integer")(path, value)
	}
}

func optionalID(to **string) reader {
	return func(path string, value json.RawMessage) error {
		*to = new(string)
		return id(*to)(path, value)
	}
}

func ids(to *[]string) reader {
	return func(path string, value json.RawMessage) error {
		var items []json.RawMessage
		err := typed(&items, "a list")(path, value)
		*to = make([]string, len(items))
		for i := 0; i < len(items) && err == nil; i++ {
			err = id(&(*to)[i])(fmt.Sprintf("%s[%d]", path, i), items[i])
		}
		return err
	}
}
