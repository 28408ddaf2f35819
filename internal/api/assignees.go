package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Assignee is a person whom a form can suggest.
type Assignee struct {
	Name      string `json:"name"`
	OnTracker bool   `json:"on_tracker,omitempty" doc:"a connected tracker knows the person by this name"`
}

type assigneesInput struct {
	TenantInput
	Board string `query:"board" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$" doc:"read only this board's cards"`
	After string `query:"after" maxLength:"1500" pattern:"^[A-Za-z0-9_-]*$" doc:"the field next of the previous page"`
	Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
}

// assigneeCards is how many cards are searched for people.
const assigneeCards = 200

func (a *API) registerAssignees(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/assignees", a.assigneeList, named("list-assignees",
		"List people to suggest as assignees, by name: those who were invited or have signed in, and the assignees and issue authors of the first 200 cards."))
}

func (a *API) assigneeList(ctx context.Context, in *assigneesInput) (*one[Page[Assignee]], error) {
	after, err := readCursor("assignees", in.After)
	if err != nil {
		return nil, a.fail(err)
	}
	boardID, err := idOf(ctx, a.Store.Boards(), in.Tenant, "query.board", in.Board)
	if err != nil {
		return nil, a.fail(err)
	}
	cards, err := a.Store.CardList(ctx, tracker.CardListParams{TenantID: in.Tenant, BoardID: boardID, Limit: assigneeCards})
	if err != nil {
		return nil, a.fail(err)
	}
	tokens, err := a.tokensOf(ctx, in.Tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	known := make(map[string]Assignee)
	add := func(name string, onTracker bool) {
		key := tracker.Fold(name)
		if key > after && !known[key].OnTracker { // the tracker's spelling wins
			known[key] = Assignee{Name: name, OnTracker: onTracker}
		}
	}
	for i := range cards.Cards {
		card := &cards.Cards[i]
		for _, name := range card.Assignees {
			add(name, couldBeLogin(card.External, name))
		}
		if suggestsAuthor(card) {
			add(card.OpenedBy, true)
		}
	}
	now := a.Store.Now()
	for i := range tokens {
		hidden := isMember(ctx) && tokens[i].Role == trigger.RoleAdmin // admins belong to no tenant
		if !hidden && namesPerson(&tokens[i], now) {
			add(tokens[i].Name, false)
		}
	}
	items := slices.AppendSeq([]Assignee{}, maps.Values(known))
	slices.SortFunc(items, func(x, y Assignee) int { return cmp.Compare(tracker.Fold(x.Name), tracker.Fold(y.Name)) })
	items, next := firstOf(items, in.Limit, func(person *Assignee) string { return tracker.Fold(person.Name) })
	page := Page[Assignee]{Items: items}
	if next != "" {
		page.Next = newCursor("assignees", next)
	}
	return &one[Page[Assignee]]{page}, nil
}

// suggestsAuthor reports whether the author of a card's issue may be a colleague. Only GitHub tells that with the
// issue: in a public repository, other trackers presume an outsider until a launch looks up the access.
func suggestsAuthor(card *tracker.Card) bool {
	if card.External == nil || strings.HasSuffix(card.OpenedBy, "[bot]") {
		return false
	}
	return !tracker.IsGitHub(card.External.Provider) || card.Author.Presumed != tracker.Outsider
}

// couldBeLogin reports whether an issue's tracker could know an assignee. A card also keeps the assignees that its
// tracker has rejected, such as a full name.
func couldBeLogin(issue *tracker.External, name string) bool {
	if issue == nil {
		return false
	}
	p := providers.Of(&trigger.HookSpec{Provider: issue.Provider})
	hasDisplayNames := p != nil && p.Info().DisplayNames
	return hasDisplayNames || !strings.Contains(name, " ")
}

// namesPerson reports whether a token has the name of a person with access, and not that of a script.
func namesPerson(t *trigger.Token, now time.Time) bool {
	switch {
	case !t.RevokedAt.IsZero():
		return false
	case t.Session: // it counts after its expiry, because the person signs in again
		ofSignInLink := t.Role == trigger.RoleAdmin && t.Name == "admin"
		return !ofSignInLink
	case t.Invitation:
		return t.Active(now)
	}
	return t.Revision > 1 // only accepting an invitation and revoking change a token
}
