package web

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// toReview is the badge of a pull request that awaits a review.
var toReview = state{"review", "To review"}

// inboxItem is an item of the inbox with its words.
type inboxItem struct{ listing.Item }

func newInboxItem(item *ops.InboxItem) inboxItem { return inboxItem{listing.Item{InboxItem: *item}} }

// Status returns the item's badge. Its class is the item's kind in the page's filter.
func (i inboxItem) Status() state {
	switch {
	case i.Permission:
		return state{"asks", "Permission"}
	case i.Kind == ops.InboxQuestion:
		return state{"asks", "Question"}
	case i.Kind == ops.InboxReview:
		return toReview
	case i.Kind == ops.InboxStranded:
		return state{"stranded", "Stranded"}
	case i.Kind == ops.InboxAbsent:
		return state(wording.Absent.Status)
	case i.Kind == ops.InboxDeferred:
		return state(wording.Deferred)
	}
	kind := waitKindOf(i.State)
	return state{kind.Class, kind.Title}
}

// Key changes with anything that a person decides about, so that a changed request is a new item on the page.
func (i inboxItem) Key() string {
	if i.Kind == ops.InboxHold {
		return textKey(strings.Join([]string{i.ID, i.Title, i.Body, i.Comment}, "\x00"))
	}
	return textKey(i.ID + i.Question)
}

// QuestionKey identifies the item's question; "" if it has none.
func (i inboxItem) QuestionKey() string {
	if i.Question == "" {
		return ""
	}
	return textKey(i.Question)
}

// Whole reports whether the item has all that a person must read before deciding.
func (i inboxItem) Whole() bool {
	return i.Question != "" || i.Kind == ops.InboxHold && (i.CardID == "" || i.CardRev > 0)
}

// matches applies the page's filter, apart from the kind.
func (i inboxItem) matches(f filter) bool {
	age, err := time.ParseDuration(f["since"])
	text := strings.Join([]string{i.Card, i.Title, i.Summary}, "\n")
	return (f["person"] == "" || i.IsFor(f["person"])) && (f["bot"] == "" || f["bot"] == i.Bot) && (f["only"] == "" || f["only"] == i.Cause) &&
		(err != nil || time.Since(i.At) < age) && strings.Contains(tracker.Fold(text), tracker.Fold(f["text"]))
}

// Every page and every batch of a stream counts the inbox, so they share a tenant's problems for a while.
const (
	problemsKeptFor     = 10 * time.Second
	problemsKeptTenants = 1000
)

// recentProblems are those of each tenant's inbox. They are the same for every role but members, who see none.
type recentProblems = cache.Expiring[string, []trigger.ProblemReport]

// inbox reads the tenant's inbox. Without texts, its problems may be as old as problemsKeptFor.
func (c *call) inbox(texts bool) (inbox ops.Inbox, err error) {
	recent, valid := c.problems.Get(c.Tenant, time.Now())
	reuse := !texts && valid
	query := url.Values{"texts": {strconv.FormatBool(texts)}, "items_only": {strconv.FormatBool(reuse)}}
	if _, err := c.api.Get(c.Context(), c.path("inbox"), query, &inbox); err != nil {
		return inbox, err
	}
	if c.isMember() {
		return inbox, nil
	}
	if reuse {
		inbox.Problems = recent
	} else {
		c.problems.Put(c.Tenant, inbox.Problems, time.Now().Add(problemsKeptFor), problemsKeptTenants)
	}
	return inbox, nil
}

// badge is the number in the top bar and in the tab's title.
type badge struct {
	// Count is "" for none.
	Count string `json:"count"`
	// Digest changes when the items or the problems do.
	Digest string `json:"digest"`
}

func (c *call) badge() (badge, error) {
	if c.Me == nil || c.Tenant == "" {
		return badge{}, nil
	}
	if c.isMember() {
		return c.memberBadge()
	}
	inbox, err := c.inbox(false)
	count := len(inbox.Items) + len(inbox.Problems)
	if err != nil || count == 0 {
		return badge{}, err
	}
	sum := sha256.New()
	for i := range inbox.Items {
		_, _ = sum.Write([]byte(inbox.Items[i].ID))
	}
	for _, problem := range inbox.Problems {
		_, _ = sum.Write([]byte(problem.ID))
	}
	return badge{atLeast(count, inbox.AtLeast), hex.EncodeToString(sum.Sum(nil)[:8])}, nil
}

// serveBadge is for hidden tabs that have no stream.
func (p *Pages) serveBadge(c *call) {
	b, err := c.badge()
	if err != nil {
		p.fail(c, err)
		return
	}
	httpcall.WriteJSON(c.w, http.StatusOK, b)
}

// notification is what notify.js shows for an item.
type notification struct {
	ID    string `json:"id"`
	Title string `json:"title"`
	Body  string `json:"body"`
	URL   string `json:"url"`
}

func (p *Pages) serveNotifications(c *call) {
	inbox, err := c.inbox(true)
	if err != nil {
		p.fail(c, err)
		return
	}
	out := []notification{}
	for i := range inbox.Items {
		item := newInboxItem(&inbox.Items[i])
		to := c.to("attention")
		if item.CardID != "" {
			to = cmp.Or(c.cardLink(item.CardID), to)
		}
		if isPage(to) {
			to = p.public.Add(to)
		}
		if item.matches(c.filter("person")) {
			item.Bot = c.called().Bot(item.Bot)
			item.Trigger = c.called().Trigger(item.Trigger)
			out = append(out, notification{item.ID, item.Name(), item.Says(), to})
		}
	}
	httpcall.WriteJSON(c.w, http.StatusOK, out)
}
