package web

import (
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// knownPeople are suggestions for a field that names a person. The template "people" shows them.
type knownPeople []api.Assignee

// suggestionsMax is how many people a field suggests.
const suggestionsMax = 300

// knownPeople returns the tenant's people, with those on the cards of a board, or of all boards for "".
// A page works without suggestions, so an error gives none.
func (c *call) knownPeople(board string) (people knownPeople) {
	query := url.Values{"limit": {"100"}}
	if board != "" {
		query.Set("board", board)
	}
	for len(people) < suggestionsMax {
		var page api.Page[api.Assignee]
		_, _ = c.api.Get(c.Context(), c.path("assignees"), query, &page)
		people = append(people, page.Items...)
		if page.Next == "" {
			break
		}
		query.Set("after", page.Next)
	}
	return people
}

// Names returns all names, beginning with the logins on trackers.
func (k knownPeople) Names() []string { return slices.Concat(k.named(true), k.named(false)) }

func (k knownPeople) named(onTracker bool) (names []string) {
	for _, person := range k {
		if person.OnTracker == onTracker {
			names = append(names, person.Name)
		}
	}
	return names
}

// trackerOf returns the tracker that fills a board, or any board for "". It returns the zero value if there is none,
// and after an error: pages use it only for hints.
func (c *call) trackerOf(board string) provider.Info {
	hooks, _ := c.hooks()
	for i := range hooks {
		spec := &hooks[i].HookSpec
		hasBoard := spec.BoardID != "" && (board == "" || spec.BoardID == board)
		if p := providers.Of(spec); p != nil && hasBoard && spec.Provider != trigger.ProviderWebhook {
			return p.Info()
		}
	}
	return provider.Info{}
}

// nameAdvice says which name a person should have, so that the connected tracker accepts them as an assignee.
type nameAdvice struct {
	// Tracker is "" if none is connected.
	Tracker string
	// Word is what the tracker knows people by: "login" or "name".
	Word   string
	Logins []string
}

func (c *call) nameAdvice() nameAdvice {
	if c.Tenant == "" {
		return nameAdvice{}
	}
	info := c.trackerOf("")
	if info.Title == "" {
		return nameAdvice{}
	}
	advice := nameAdvice{Tracker: info.Title, Word: "login", Logins: c.knownPeople("").named(true)}
	if info.DisplayNames {
		advice.Word = "name"
	}
	return advice
}

// Placeholder returns the text of an empty field for the name, such as "login on Gitea".
func (a nameAdvice) Placeholder() string {
	if a.Tracker == "" {
		return ""
	}
	return a.Word + " on " + a.Tracker
}
