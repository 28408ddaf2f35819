package api

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
)

type boardListInput struct {
	ResourceInput
	Search string `query:"search" maxLength:"255" doc:"only the entries with this text in their name or group, or with this id; case is ignored"`
	After  string `query:"after" maxLength:"1500" pattern:"^[A-Za-z0-9_-]*$" doc:"the field next of the previous page"`
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
}

func (a *API) registerBoardLists(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/boards/{name}/people", a.boardPeople,
		named("list-board-people", "List the people that an application has declared for the board, by name."))
	onGet(api, "/v1/tenants/{tenant}/boards/{name}/labels", func(ctx context.Context, in *boardListInput) (*one[Page[tracker.BoardLabel]], error) {
		return a.boardList(ctx, in, declared.OfLabels)
	}, named("list-board-labels", "List the labels that an application has declared for the board, by name."))
}

func (a *API) boardPeople(ctx context.Context, in *boardListInput) (*one[Page[tracker.BoardPerson]], error) {
	entries, err := a.boardList(ctx, in, declared.OfPeople)
	if err != nil {
		return nil, err
	}
	page := Page[tracker.BoardPerson]{Items: []tracker.BoardPerson{}, Next: entries.Body.Next}
	for _, entry := range entries.Body.Items {
		page.Items = append(page.Items, tracker.BoardPerson{ID: entry.ID, Name: entry.Name})
	}
	return &one[Page[tracker.BoardPerson]]{page}, nil
}

// sortedEntry is an entry with its place in a list.
type sortedEntry struct {
	declared.Entry
	place string
}

func (a *API) boardList(ctx context.Context, in *boardListInput, kind declared.Kind) (*one[Page[declared.Entry]], error) {
	after, err := readCursor(string(kind), in.After)
	if err != nil {
		return nil, a.fail(err)
	}
	board, err := a.Store.Boards().Get(ctx, in.Tenant, in.Name)
	if err != nil {
		return nil, a.fail(err)
	}
	list, err := declared.Read(ctx, a.Store, board, kind)
	if err != nil {
		return nil, a.fail(err)
	}
	search := tracker.Fold(in.Search)
	var found []sortedEntry
	for _, entry := range list.Entries() {
		name := tracker.Fold(entry.Name)
		matches := strings.Contains(name, search) || strings.Contains(tracker.Fold(entry.Group), search) || tracker.Fold(entry.ID) == search
		if place := name + " " + entry.ID; matches && place > after {
			found = append(found, sortedEntry{entry, place})
		}
	}
	slices.SortFunc(found, func(x, y sortedEntry) int { return strings.Compare(x.place, y.place) })
	found, next := firstOf(found, in.Limit, func(entry *sortedEntry) string { return entry.place })
	page := Page[declared.Entry]{Items: []declared.Entry{}}
	for _, entry := range found {
		page.Items = append(page.Items, entry.Entry)
	}
	if next != "" {
		page.Next = newCursor(string(kind), next)
	}
	return &one[Page[declared.Entry]]{page}, nil
}
