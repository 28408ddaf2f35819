package main

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// columnFields has the fields with ids of columns, by the object that has them; "" is the top.
var columnFields = map[string][]string{
	"": {"column", "from_column", "to_column"}, "event": {"from_column", "to_column"}, "after": {"column_id"},
	"on": {"from", "to"}, "if": {"columns"}, "columns": {"open", "closed"},
	"do": {"move"}, "then.started": {"move"}, "then.needs_input": {"move"}, "then.succeeded": {"move"}, "then.failed": {"move"}, "then.stopped": {"move"},
}

// nameColumns returns a function that replaces the ids of columns by their names in a response
// from a path of a tenant. Only the default table gets names. The ids stay if the boards can't be
// read, as with a bot's token.
func (f outputFlag) nameColumns(ctx context.Context, a *apiClient, path string) func(json.RawMessage) json.RawMessage {
	boards := sync.OnceValue(func() []api.Board {
		var page api.Page[api.Board]
		tenant, _, _ := strings.Cut(strings.TrimPrefix(path, client.Path("tenants")+"/"), "/")
		_, _ = a.Get(ctx, tenantPath(tenant, "boards"), url.Values{"limit": {strconv.Itoa(tracker.BoardsMax)}}, &page)
		return page.Items
	})
	boardOf := func(name string) *tracker.Board {
		if at := slices.IndexFunc(boards(), func(b api.Board) bool { return b.Name == name }); at >= 0 {
			return &tracker.Board{BoardSpec: boards()[at].BoardSpec}
		}
		return nil
	}
	return func(text json.RawMessage) json.RawMessage {
		i, err := decodeItem(text)
		name := tracker.NameOf(cmp.Or(i.str("board"), i.str("board_id"), i.str("event.board_id"), i.str("on.board")))
		if err != nil || f.Output != "table" || name+i.str("from") == "" {
			return text
		}
		if name == "" { // a projection maps the columns of one board to those of another
			named := make(map[string]any)
			for from, to := range mapping(i["columns"]) {
				named[boardOf(i.str("from")).ColumnTitle(from)] = boardOf(i.str("to")).ColumnTitle(cell("", to))
			}
			i["columns"] = named
		}
		board := boardOf(name)
		for group, fields := range columnFields {
			object := i
			for key := range strings.FieldsFuncSeq(group, func(r rune) bool { return r == '.' }) {
				object = mapping(object[key])
			}
			for _, field := range fields {
				switch v := object[field].(type) {
				case string:
					object[field] = board.ColumnTitle(v)
				case []any:
					for n := range v {
						v[n] = board.ColumnTitle(cell("", v[n]))
					}
				}
			}
		}
		text, _ = json.Marshal(i) // it was decoded
		return text
	}
}

// columnsOf returns the columns of a board.
func columnsOf(board item) (columns []tracker.Column) {
	list, _ := board["columns"].([]any)
	for _, c := range list {
		columns = append(columns, tracker.Column{ID: mapping(c).str("id"), Name: mapping(c).str("name")})
	}
	return columns
}

// columnTitles lists the columns of a board by name.
func columnTitles(board item) string {
	var titles []string
	for _, c := range columnsOf(board) {
		titles = append(titles, c.Title())
	}
	return strings.Join(titles, ", ")
}

// addColumnIDs gives an id to each column of a board's body that has only a name: that of the
// stored board's column with this name, or a new one. was is nil for a new board.
func addColumnIDs(body, was item) {
	stored := &tracker.Board{BoardSpec: tracker.BoardSpec{Columns: columnsOf(was)}}
	list, _ := body["columns"].([]any)
	for _, entry := range list {
		c := mapping(entry)
		if c["id"] != nil || c["name"] == nil {
			continue
		}
		if have, err := stored.FindColumn("", c.str("name")); err == nil {
			c["id"] = have.ID
		} else {
			c["id"] = tracker.NewColumn(c.str("name"), append(columnsOf(body), stored.Columns...)).ID
		}
	}
}
