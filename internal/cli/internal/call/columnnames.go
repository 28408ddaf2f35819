package call

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// columnFields has the fields with ids of columns, by the object that has them; "" is the top.
var columnFields = map[string][]string{
	"": {"column", "from_column", "to_column"}, "event": {"from_column", "to_column"}, "after": {"column_id"},
	"on": {"from", "to"}, "if": {"columns"}, "columns": {"open", "closed", "not_planned"},
	"do": {"move"}, "then.started": {"move"}, "then.needs_input": {"move"}, "then.succeeded": {"move"}, "then.failed": {"move"}, "then.stopped": {"move"},
}

// NameColumns returns a function that replaces the ids of columns by their names in a response
// from a path of a tenant. Only the default table gets names. The ids stay if the boards can't be
// read, as with a bot's token.
func (f OutputFlag) NameColumns(ctx context.Context, a *APIClient, path string) func(json.RawMessage) json.RawMessage {
	tenant, _, _ := strings.Cut(strings.TrimPrefix(path, client.Path("tenants")+"/"), "/")
	boards := sync.OnceValue(func() *api.Page[api.Board] {
		var page api.Page[api.Board]
		_, _ = a.Get(ctx, TenantPath(tenant, "boards"), url.Values{"limit": {strconv.Itoa(tracker.BoardsMax)}}, &page)
		return &page
	})
	boardOf := func(name string) *tracker.Board {
		page := boards()
		if at := slices.IndexFunc(page.Items, func(b api.Board) bool { return b.Name == name }); at >= 0 {
			return &tracker.Board{BoardSpec: page.Items[at].BoardSpec}
		}
		if page.Next == "" {
			return nil
		}
		var board api.Board // declared boards may fill further pages
		_, _ = a.Get(ctx, TenantPath(tenant, "boards", name), nil, &board)
		board.Name = name
		page.Items = append(page.Items, board)
		return &tracker.Board{BoardSpec: board.BoardSpec}
	}
	return func(text json.RawMessage) json.RawMessage {
		i, err := output.DecodeItem(text)
		name := tracker.NameOf(cmp.Or(i.Str("board"), i.Str("board_id"), i.Str("event.board_id"), i.Str("on.board")))
		if err != nil || f.Output != "table" || name+i.Str("from") == "" {
			return text
		}
		if name == "" { // a projection maps the columns of one board to those of another
			named := make(map[string]any)
			for from, to := range output.Mapping(i["columns"]) {
				named[boardOf(i.Str("from")).ColumnTitle(from)] = boardOf(i.Str("to")).ColumnTitle(output.Cell("", to))
			}
			i["columns"] = named
		}
		board := boardOf(name)
		for group, fields := range columnFields {
			object := i
			for key := range strings.FieldsFuncSeq(group, func(r rune) bool { return r == '.' }) {
				object = output.Mapping(object[key])
			}
			for _, field := range fields {
				switch v := object[field].(type) {
				case string:
					object[field] = board.ColumnTitle(v)
				case []any:
					for n := range v {
						v[n] = board.ColumnTitle(output.Cell("", v[n]))
					}
				}
			}
		}
		text, _ = json.Marshal(i) // it was decoded
		return text
	}
}
