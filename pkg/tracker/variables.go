package tracker

import (
	"net/url"
	"strings"
)

// eventBodyMaxBytes is how much of a card's body an event carries for conditions.
const eventBodyMaxBytes = 64 << 10

// BodyForEvent returns the value of BoardEvent.Body: the beginning of the card's body.
func (c *Card) BodyForEvent() *string { return new(ClipWithin(c.Body, eventBodyMaxBytes)) }

// TakeBody gives the event its card's body if the change creates or edits the card, and the changed paths if it
// is a KindPushed. before is nil for a new card.
func (e *BoardEvent) TakeBody(before, after *Card) {
	edited := before != nil && (before.Title != after.Title || before.Body != after.Body || before.Due != after.Due)
	if edited || e.Kind == KindCreated || e.Kind == KindEdited {
		e.Body = after.BodyForEvent()
	}
	if e.Kind == KindPushed {
		e.Files = after.Files
	}
}

// URL returns the address of the card's issue, or else of its page in the web UI at pagesURL. It is empty if neither is known.
func (c *Card) URL(pagesURL string) string {
	switch {
	case c.External != nil && c.External.URL != "":
		return c.External.URL
	case pagesURL == "" || c.ID == "":
		return ""
	}
	return pagesURL + "/w/" + url.PathEscape(c.TenantID) + "/cards/" + url.PathEscape(c.ID)
}

// authorLogin returns the login of who created the card or opened its issue; "" if that is unknown.
func (c *Card) authorLogin() string {
	if c.OpenedBy == "" && c.External != nil { // 0.3.0 recorded only possible outsiders
		return c.Author.Login
	}
	return c.OpenedBy
}

// Login returns the name under which the actor would be assigned: a login on the tracker, or the name with which
// a person has signed in. It is empty for triggerd itself, its bots and a nameless person.
func (a Actor) Login() string {
	switch {
	case a.Kind == ActorSystem, a.IsNameless():
		return ""
	case a.Via != "":
		return a.ID
	case a.Kind == ActorBot:
		return ""
	}
	return strings.TrimPrefix(a.ID, "token:")
}
