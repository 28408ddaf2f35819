package api

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Page is a page of a list.
type Page[T any] struct {
	Items []T `json:"items"`
	// Next is the cursor of the next page; absent on the last.
	Next string `json:"next,omitempty"`
}

// PageInput selects a page of a list.
type PageInput struct {
	After string `query:"after" maxLength:"400" pattern:"^[A-Za-z0-9_-]*$" doc:"the field next of the previous page"`
	Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
}

// ListInput selects a page of a tenant's list.
type ListInput struct {
	TenantInput
	After string `query:"after" maxLength:"200" pattern:"^[A-Za-z0-9_-]*$" doc:"the field next of the previous page"`
	Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
}

// pageOf returns a page of a table, by id. list is the name of the list, for its cursors.
func pageOf[T, V any](ctx context.Context, a *API, list string, table trigger.Table[T], tenantID, cursor string, limit int, show func(*T) V) (*one[Page[V]], error) {
	after, err := readCursor(list, cursor)
	if err != nil {
		return nil, a.fail(err)
	}
	id := func(v *T) string { return trigger.KeyOf(v).ID }
	found, next, err := readPage(after, limit, id, func(after string, n int) ([]T, string, error) {
		found, err := table.Page(ctx, tenantID, after, n+1)
		found, next := firstOf(found, n, id)
		return found, next, err
	})
	if err != nil {
		return nil, a.fail(err)
	}
	page := Page[V]{Items: []V{}}
	for i := range found {
		page.Items = append(page.Items, show(&found[i]))
	}
	if next != "" {
		page.Next = newCursor(list, next)
	}
	return &one[Page[V]]{page}, nil
}

// filteredPages is a table whose pages omit some resources, and are still full.
type filteredPages[T any] struct {
	trigger.Table[T]
	omit func(*T) bool
}

func (t filteredPages[T]) Page(ctx context.Context, tenantID, afterID string, limit int) (page []T, _ error) {
	for step := limit; ; step = max(limit, filteredStep) {
		found, err := t.Table.Page(ctx, tenantID, afterID, step)
		if err != nil {
			return nil, err
		}
		for i := range found {
			if len(page) < limit && !t.omit(&found[i]) {
				page = append(page, found[i])
			}
		}
		if len(page) == limit || len(found) < step {
			return page, nil
		}
		afterID = trigger.KeyOf(&found[step-1]).ID
	}
}

// filteredStep is how many resources are read at a time to replace omitted ones.
const filteredStep = 100

// pageStep is how many items of a page are read at first, and then twice as many each time while they
// are small. The largest, events, have 100 KB.
const pageStep = 17

// readPage reads up to limit items after a place in a list. It stops early after about
// tracker.PageBytes of content. read returns up to n items after a place, and where to go on: zero at
// the end of the list. place returns the place of an item.
func readPage[T any, P comparable](after P, limit int, place func(*T) P, read func(after P, n int) ([]T, P, error)) ([]T, P, error) {
	var end P
	items, room := []T{}, tracker.PageBytes
	for step := pageStep; ; step *= 2 {
		n := min(limit, step)
		found, next, err := read(after, n)
		if err != nil {
			return nil, end, err
		}
		for i := range found {
			if room <= 0 {
				return items, after, nil
			}
			items, after = append(items, found[i]), place(&found[i])
			room -= sizeOf(&found[i])
		}
		if limit -= n; limit == 0 || room <= 0 || next == end {
			return items, next, nil
		}
		after = next
	}
}

// firstOf returns the first n items, and the place of the last of them if there are more.
func firstOf[T, P any](items []T, n int, place func(*T) P) (first []T, next P) {
	if len(items) > n {
		items, next = items[:n], place(&items[n-1])
	}
	return items, next
}

// sizeOf returns how long v is as JSON, as responses have it.
func sizeOf(v any) int {
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v)
	return out.Len()
}

// newCursor returns an opaque cursor: the next page of the list begins after key.
func newCursor(list, key string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(list + "\x00" + key))
}

// readCursor returns the key in a cursor; "" if the cursor is empty. It refuses the cursor
// of another list.
func readCursor(list, cursor string) (string, error) {
	if cursor == "" {
		return "", nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(cursor)
	key, ok := strings.CutPrefix(string(raw), list+"\x00")
	if err != nil || !ok || key == "" || newCursor(list, key) != cursor {
		return "", errCursor()
	}
	return key, nil
}

func errCursor() error {
	return tracker.Fieldf("query.after", "must be the field next of the previous page")
}

// readSeqCursor returns the seq in a cursor; 0 if the cursor is empty.
func readSeqCursor(list, cursor string) (int64, error) {
	key, err := readCursor(list, cursor)
	if err != nil || key == "" {
		return 0, err
	}
	seq, err := strconv.ParseInt(key, 10, 64)
	if err != nil || seq <= 0 || strconv.FormatInt(seq, 10) != key {
		return 0, errCursor()
	}
	return seq, nil
}
