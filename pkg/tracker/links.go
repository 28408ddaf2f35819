package tracker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/address"
)

// Limits of Card.Links.
const (
	linksMax     = 50
	linkMaxBytes = 255
)

const (
	// KindLinksChanged events report a change of Card.Links. Triggers can't name the kind. Those that a
	// pull request caused have a Notice, whose result is its state or "unlinked".
	KindLinksChanged Kind = "card.links_changed"
	// KindMerged events report that a linked pull request was merged. They have a Notice.
	KindMerged Kind = "pull_request.merged"
)

// PullState is the state of a pull request.
type PullState string

// The states of pull requests. PullMerged is final.
const (
	PullOpen   PullState = "open"
	PullClosed PullState = "closed"
	PullMerged PullState = "merged"
)

// Link is an entry of Card.Links: a short string that names something elsewhere.
type Link struct {
	Value string `json:"value"`
	// Key is LinkKey(Value). Stores find cards by it. Up to 0.4.0, it was Value itself for a pull request
	// on a server with a sub-path. Such a key stays, and is found by that spelling.
	Key string `json:"key"`
	// Reported is set if a run reported the link. Closing is set if it only exists because a pull
	// request says that it closes the card's issue.
	Reported bool `json:"reported,omitempty"`
	Closing  bool `json:"closing,omitempty"`
	// State and Author are those of a pull request, once its tracker has reported it.
	State  PullState `json:"state,omitempty"`
	Author Account   `json:"author,omitempty,omitzero"`
	// EndedAt is when the pull request was merged or closed. Versions up to 0.4.0 drop it.
	EndedAt time.Time `json:"ended_at,omitempty,omitzero"`
	// EventSeq is set if an action created the card with the link: the seq of the event that fired it.
	EventSeq int64 `json:"event_seq,omitempty"`
}

// PullRequest is what a tracker has reported about a pull request.
type PullRequest struct {
	URL       string    `json:"url"`
	Title     string    `json:"title"`
	State     PullState `json:"state"`
	UpdatedAt time.Time `json:"updated_at"`
	// Author is set if the author may be an outsider.
	Author Account `json:"author,omitempty,omitzero"`
	// Closes names the cards that the pull request says it closes, as ParseCard accepts them.
	Closes []string `json:"closes,omitempty"`
	// ClosesUnknown is set if the text that was merged is unknown. No link is then added or removed.
	ClosesUnknown bool      `json:"closes_unknown,omitempty"`
	MergedAt      time.Time `json:"merged_at,omitempty,omitzero"`
	MergedBy      Actor     `json:"merged_by,omitempty,omitzero"`
	// Old is set if the merge is no news, except to cards that still show an earlier state. For an open pull
	// request, it is set if an import has found it.
	Old bool `json:"old,omitempty"`
	// Feedback is set if the report also has the pull request's head, reviews and checks.
	Feedback *PullFeedback `json:"feedback,omitempty"`
}

// EndedAt returns when the pull request was merged or closed, at the latest; zero if it is open.
func (pr *PullRequest) EndedAt() time.Time {
	if pr.State == PullOpen {
		return time.Time{}
	}
	return cmp.Or(pr.MergedAt, pr.UpdatedAt)
}

// ParsePullURL returns the repository and the canonical URL of the pull request that a link names.
// Both are empty if it names none.
func ParsePullURL(link string) (repository, url string) {
	if a, _ := address.Parse(link); a.Pull != "" {
		return a.Repository(), a.Pull
	}
	return "", ""
}

// LinkKey returns the form in which links are compared. All URLs of a pull request have the same.
func LinkKey(link string) string {
	if _, url := ParsePullURL(link); url != "" {
		return strings.ToLower(url)
	}
	return link
}

// Link returns the card's entry for a link, or nil.
func (c *Card) Link(link string) *Link {
	key := LinkKey(link)
	if i := slices.IndexFunc(c.Links, func(l Link) bool { return l.Key == key || l.Key == link }); i >= 0 {
		return &c.Links[i]
	}
	return nil
}

// LinkValues returns the card's links as strings.
func (c *Card) LinkValues() (values []string) {
	for _, l := range c.Links {
		values = append(values, l.Value)
	}
	return values
}

// setLinks replaces the card's links, unless values is nil. The pull request whose merge closed the
// issue stays, because its entry records that the merge has fired.
func (c *Card) setLinks(values *[]string) error {
	if values == nil {
		return nil
	}
	keep := make(map[string]bool)
	for i, value := range *values {
		value = strings.TrimSpace(value)
		if value == "" || len(value) > linkMaxBytes || !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl) {
			return Fieldf(fmt.Sprintf("links[%d]", i), "must be one line of 1 to %d bytes", linkMaxBytes)
		}
		keep[LinkKey(value)] = true
		keep[value] = true // see Link.Key
		if c.Link(value) == nil {
			c.Links = append(c.Links, Link{Value: value, Key: LinkKey(value)})
		}
	}
	c.Links = slices.DeleteFunc(c.Links, func(l Link) bool { return !keep[l.Key] && (!l.Closing || l.State != PullMerged) })
	for range len(c.Links) - linksMax {
		c.dropLink(Link.byOutsider)
	}
	if len(c.Links) > linksMax {
		return Fieldf("links", "a card can have at most %d links", linksMax)
	}
	return nil
}

// provisional reports whether the link rests only on a pull request's text, which anybody can write.
func (l Link) provisional() bool { return l.Closing && l.State != PullMerged }

// byOutsider reports whether the link rests only on an outsider's text.
func (l Link) byOutsider() bool { return l.provisional() && l.Author.Presumed == Outsider }

// dropLink removes the oldest link that meets a condition, if there is one.
func (c *Card) dropLink(meets func(Link) bool) {
	if i := slices.IndexFunc(c.Links, meets); i >= 0 {
		c.Links = slices.Delete(c.Links, i, i+1)
	}
}

// addLink adds a link if there is room. On a full card, it replaces the oldest link of an outsider, or
// else the oldest provisional one, unless it is such a link itself.
func (c *Card) addLink(l Link) {
	l.Key = LinkKey(l.Value)
	for _, yields := range []func(Link) bool{Link.byOutsider, Link.provisional} {
		if len(c.Links) >= linksMax && !yields(l) {
			c.dropLink(yields)
		}
	}
	if len(c.Links) < linksMax && len(l.Value) <= linkMaxBytes {
		c.Links = append(c.Links, l)
	}
}

// ReportLink records that a run reported a link. It returns the event, without an actor; nil if
// nothing changed.
func (c *Card) ReportLink(value string) *BoardEvent {
	before := slices.Clone(c.Links)
	if l := c.Link(value); l != nil {
		l.Reported = true
		l.Closing = false
	} else {
		c.addLink(Link{Value: value, Reported: true})
	}
	if slices.Equal(before, c.Links) {
		return nil
	}
	return &BoardEvent{Kind: KindLinksChanged}
}

// TrackPull updates the card's link to a pull request. closes says whether the pull request closes
// this card. It returns the event, or nil if nothing changed. The link's state and the event of the
// merge are one write, so a merge fires once, however often it is reported.
func (c *Card) TrackPull(pr *PullRequest, closes bool) *BoardEvent {
	before := slices.Clone(c.Links)
	open := c.OpenPulls()
	var was Link
	switch l := c.Link(pr.URL); {
	case l == nil && closes:
		c.addLink(Link{Value: pr.URL, Closing: true, State: pr.State, Author: pr.Author, EndedAt: pr.EndedAt()})
	case l == nil, l.State == PullMerged:
	case l.Closing && !closes && !pr.ClosesUnknown:
		was = *l
		c.Links = slices.DeleteFunc(c.Links, func(o Link) bool { return o == was })
	default:
		was = *l
		if l.State != pr.State {
			l.EndedAt = pr.EndedAt()
		}
		l.State = pr.State
		l.Author = pr.Author
	}
	notice := &Notice{Name: pr.Title, Result: string(pr.State), URL: pr.URL, PullRequest: pr.URL, FromRun: new(was.Reported)}
	switch {
	case slices.Equal(before, c.Links):
		return nil
	case c.Link(pr.URL) == nil:
		notice.Result = "unlinked"
	case c.emittedOwn(pr, mergeKey):
	case pr.State == PullMerged && (!pr.Old || was.State != ""):
		return pr.mergeEvent(notice)
	}
	event := &BoardEvent{Kind: KindLinksChanged, Actor: byLinks, Notice: notice}
	event.NewPull = was.Value == "" && pr.State == PullOpen && !pr.Old
	if pr.Old && c.OpenPulls() > open {
		event.Actor = byImport
	}
	presumed := !was.Reported && c.pullMark(LinkKey(pr.URL)) == nil
	if event.NewPull || (presumed && c.OpenPulls() != open) { // the author's access has yet to be looked up
		event.Account = pr.Author
	}
	return event
}
