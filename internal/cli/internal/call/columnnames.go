package call

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/triggerd/triggerd/internal/api/apinames"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// idFields has fields with ids, by the object that has them; "" is the top, and "do" stands for each action.
type idFields map[string][]string

var (
	columnFields = idFields{
		"": {"column", "from_column", "to_column"}, "event": {"from_column", "to_column"}, "after": {"column_id"},
		"on": {"from", "to"}, "if": {"columns"}, "columns": {"open", "closed", "not_planned"}, "do": {"move"},
	}
	labelFields = idFields{
		"": {"labels", "consume"}, "after": {"labels"}, "if": {"labels_all", "labels_any", "labels_none"}, "do": {"add_labels", "remove_labels"},
	}
	personFields = idFields{"": {"assignees"}, "after": {"assignees"}, "on": {"actors"}, "if": {"assignees"}, "do": {"assign", "unassign"}}
	boardFields  = idFields{"": {"board", "from_board"}, "on": {"board"}}

	actionPaths = []string{"do", "then.started", "then.needs_input", "then.succeeded", "then.failed", "then.stopped"}
)

// titleAsNameMax limits a title that stands for its card.
const titleAsNameMax = 30

// NameColumns returns a function that replaces the ids of columns by their names in a response from a path of a
// tenant. On a declared board, it does the same for the board, people, labels and cards. Only the default table gets
// names. The ids stay if the boards can't be read, as with a bot's token.
func (f OutputFlag) NameColumns(ctx context.Context, a *APIClient, path string) func(json.RawMessage) json.RawMessage {
	return func(text json.RawMessage) json.RawMessage {
		page := client.Page{Items: []json.RawMessage{text}}
		f.NamePage(ctx, a, path, &page)
		return page.Items[0]
	}
}

// NamePage applies NameColumns to each item of a page. It reads the names of all items in few calls.
func (f OutputFlag) NamePage(ctx context.Context, a *APIClient, path string, page *client.Page) {
	below, ofTenant := strings.CutPrefix(path, client.Path("tenants")+"/")
	if f.Output != "table" || !ofTenant {
		return
	}
	tenant, _, _ := strings.Cut(below, "/")
	source := apinames.New(ctx, a.Client, tenant)
	items := make([]output.Item, len(page.Items))
	var cards []string
	for n, text := range page.Items {
		if i, err := output.DecodeItem(text); err == nil {
			items[n] = i
			cards = append(cards, i.Str("card"))
			source.ForeseeIDs(boardOf(i), personFields.ids(i), labelFields.ids(i))
		}
	}
	source.ExpectCards(cards...)
	for n, i := range items {
		if i != nil {
			useNames(i, source)
			page.Items[n], _ = json.Marshal(i) // it was decoded
		}
	}
}

func boardOf(i output.Item) string {
	return tracker.NameOf(cmp.Or(i.Str("board"), i.Str("board_id"), i.Str("event.board_id"), i.Str("on.board")))
}

// ids returns the ids in the fields of an item.
func (fields idFields) ids(i output.Item) (found []string) {
	fields.replace(i, func(id string) string {
		found = append(found, id)
		return id
	})
	return found
}

func useNames(i output.Item, source *apinames.Source) {
	board := boardOf(i)
	names := source.On(board)
	if board == "" && i.Str("from") != "" { // a projection maps the columns of one board to those of another
		named := make(map[string]any)
		for from, to := range output.Mapping(i["columns"]) {
			named[source.On(i.Str("from")).Column(from)] = source.On(i.Str("to")).Column(output.Cell("", to))
		}
		i["columns"] = named
		return
	}
	if card := i.Str("card"); card != "" {
		shown := source.Card(card)
		i["shown_name"] = cmp.Or(shown.Name, tracker.Clip(shown.Title, titleAsNameMax))
	}
	if isCard := i["rev"] != nil && i["column"] != nil; isCard && names.Declared() {
		i["shown_name"] = cmp.Or(display.Clean(i.Str("display_name")), tracker.Clip(i.Str("title"), titleAsNameMax))
		launches, _ := i["effects"].([]any)
		for _, launch := range launches {
			output.Mapping(launch)["shown_name"] = i["shown_name"]
		}
	}
	nameEvent(i, names)
	nameEvent(output.Mapping(i["event"]), names)
	columnFields.replace(i, func(id string) string {
		if id == i.Str("from_column") && i.Str("before.board_id") != "" {
			return names.Other(i.Str("before.board_id")).Column(id)
		}
		return names.Column(id)
	})
	labelFields.replace(i, names.Label)
	personFields.replace(i, names.Person)
	boardFields.replace(i, func(id string) string { return names.Other(id).Board() })
}

// nameEvent names the actor of an event or a comment, and what an event has added or removed.
func nameEvent(event output.Item, names display.Names) {
	actor := tracker.Actor{Kind: tracker.ActorKind(event.Str("actor.kind")), ID: event.Str("actor.id")}
	if name := names.Actor(actor).Name; name != "" {
		output.Mapping(event["actor"])["name"] = name
	}
	idFields{"": {"added", "removed"}}.replace(event, func(id string) string {
		return names.Changed(tracker.Kind(event.Str("kind")), []string{id})[0]
	})
}

// replace replaces each id in the fields of an item by its name. Expressions stay.
func (fields idFields) replace(i output.Item, nameOf func(id string) string) {
	named := func(id string) string {
		if strings.Contains(id, "${") {
			return id
		}
		return nameOf(id)
	}
	for group, names := range fields {
		paths := []string{group}
		if group == "do" {
			paths = actionPaths
		}
		for _, path := range paths {
			object := i
			for key := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
				object = output.Mapping(object[key])
			}
			replaceIn(object, names, named)
		}
	}
}

func replaceIn(object output.Item, fields []string, named func(id string) string) {
	for _, field := range fields {
		switch v := object[field].(type) {
		case string:
			object[field] = named(v)
		case []any:
			for n := range v {
				if id, ok := v[n].(string); ok {
					v[n] = named(id)
				}
			}
		}
	}
}
