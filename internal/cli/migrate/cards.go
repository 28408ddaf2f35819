package migrate

import (
	"context"
	"slices"
	"strconv"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardDoc is a card of either format.
type cardDoc struct {
	Key      string            `bson:"_id"`
	V        tracker.Card      `bson:",inline"`
	Address  string            `json:"address,omitempty"`
	Comments []tracker.Comment `json:"comments,omitempty"`
	Old      oldCard           `bson:",inline"`
}

// oldCard has the fields that only format 1 has. All its cards have Stamps.
type oldCard struct {
	Stamps   *stamps `json:"stamps,omitempty"`
	Consumed []struct {
		EffectID string `json:"effect_id"`
	} `json:"consumed,omitempty"`
	Deliveries []struct {
		HookID string    `json:"hook_id"`
		ID     string    `json:"id"`
		At     time.Time `json:"at"`
	} `json:"deliveries,omitempty"`
}

// stamps has the last change of each of a card's fields.
type stamps struct {
	Title      stamp `json:"title"`
	Body       stamp `json:"body"`
	Assignees  stamp `json:"assignees"`
	Column     stamp `json:"column"`
	LabelFloor stamp `json:"label_floor"`
	Labels     []struct {
		Label   string `json:"label"` // folded
		Present bool   `json:"present"`
		Stamp   stamp  `json:"stamp"`
		SpentBy string `json:"spent_by"`
	} `json:"labels"`
}

type stamp struct {
	At time.Time `json:"at"`
	// Tie comes from a webhook's id. It is empty for an API call, and "~" for a consumed label.
	Tie string `json:"tie"`
}

func (s stamp) fromGitHub() bool { return s.Tie != "" && s.Tie != "~" }

// cards converts each card together with its events and rows.
func (m *migration) cards(ctx context.Context) error {
	return each(ctx, m, collCards, bson.M{}, func(t *tenant, raw bson.Raw, doc *cardDoc) error {
		c := &doc.V
		t.refs(&c.BoardID, &c.BotID)
		t.cause(c.ColumnBy.Cause)
		if c.MirrorOf != nil {
			t.refs(&c.MirrorOf.BoardID)
		}
		for i := range doc.Comments {
			t.refs(&doc.Comments[i].Actor.ID, &doc.Comments[i].Actor.Via)
		}
		for i := range c.Pending {
			beforeUnknown, _ := raw.Lookup("pending", strconv.Itoa(i), "before_unknown").BooleanOK()
			t.boardEvent(&c.Pending[i], beforeUnknown)
		}
		var err error
		if doc.Old.Stamps != nil {
			err = m.oldCard(ctx, t, doc)
		} else if c.BoardID == "" {
			err = m.placeCard(ctx, t, c)
		}
		if err != nil {
			return err
		}
		return replaceIfChanged(m.writer, collCards, raw, doc)
	})
}

func (m *migration) oldCard(ctx context.Context, t *tenant, doc *cardDoc) error {
	c := &doc.V
	old := doc.Old
	doc.Old = oldCard{}
	for _, d := range old.Deliveries {
		m.addDelivery(t, d.HookID, d.ID, d.At)
	}
	if c.External != nil {
		doc.Address = c.Address()
		c.Upstream = t.upstream(c, old.Stamps)
	} else if c.Number == 0 {
		last, err := m.lastNumber(ctx, t)
		if err != nil {
			return err
		}
		*last++
		c.Number = *last
	}
	if m.DryRun {
		return nil // the steps for events and rows count them
	}
	return m.history(ctx, t, c, &old)
}

// lastNumber returns the counter of the tenant's card numbers. Cards are numbered and written in the
// order of their keys, so a repeated run gives each the same number.
func (m *migration) lastNumber(ctx context.Context, t *tenant) (*int64, error) {
	if t.lastNumber != nil {
		return t.lastNumber, nil
	}
	var head trigger.Head
	if _, err := findOne(ctx, m, collHeads, bson.M{"_id": t.id}, nil, &head); err != nil {
		return nil, err
	}
	var card struct {
		Number int64 `json:"number"`
	}
	numbered := ofTenant(t.id)
	numbered["number"] = bson.M{"$exists": true}
	if _, err := findOne(ctx, m, collCards, numbered, bson.D{{Key: "number", Value: -1}}, &card); err != nil {
		return nil, err
	}
	t.lastNumber = new(max(head.CardNumber, card.Number))
	return t.lastNumber, nil
}

// The fact about an issue's state, as package github stores it. An open issue has none.
const (
	factState   = "state"
	stateClosed = "closed"
)

// upstream returns what the stamps tell about the card's issue on GitHub. The title and the body need
// no fact: a snapshot with the card's own text changes nothing.
func (t *tenant) upstream(c *tracker.Card, s *stamps) tracker.Upstream {
	const labelFactsMax = 300 // a card has room for 512 facts
	up := tracker.Upstream{Seen: s.LabelFloor.At, Floor: s.LabelFloor.At, Facts: map[string]tracker.Fact{}}
	all := []stamp{s.Title, s.Body, s.Assignees, s.Column}
	for _, l := range s.Labels {
		all = append(all, l.Stamp)
	}
	for _, change := range all {
		if change.fromGitHub() && change.At.After(up.Seen) {
			up.Seen = change.At
		}
	}
	for _, l := range slices.Backward(s.Labels) {
		// Format 1 wrote nothing to GitHub. So a label that was consumed or removed here is still
		// there, and one that was added here is not.
		if l.Present == l.Stamp.fromGitHub() && len(up.Facts) < labelFactsMax {
			up.Facts[format1.FactLabel+strconv.Itoa(len(up.Facts))] = tracker.Fact{Value: l.Label, At: up.Seen}
		}
	}
	for i, login := range c.Assignees {
		up.Facts[format1.FactAssignee+strconv.Itoa(i)] = tracker.Fact{Value: login, At: up.Seen}
	}
	i := slices.IndexFunc(t.hooks, func(h trigger.Hook) bool { return h.BoardID == c.BoardID && h.Columns.Open != h.Columns.Closed })
	switch {
	case i >= 0 && s.Column.fromGitHub() && c.ColumnID == t.hooks[i].Columns.Open:
	case i >= 0 && s.Column.fromGitHub() && c.ColumnID == t.hooks[i].Columns.Closed:
		up.Facts[factState] = tracker.Fact{Value: stateClosed, At: s.Column.At}
	default:
		up.Facts[format1.FactUnknownState] = tracker.Fact{Value: "unknown", At: up.Floor}
	}
	return up
}

// placeCard puts a card without a board on that of its hook. Versions that did not check the format
// created such cards from webhooks to a hook of format 1.
func (m *migration) placeCard(ctx context.Context, t *tenant, c *tracker.Card) error {
	var first trigger.Event
	if len(c.Pending) > 0 {
		first.BoardEvent = c.Pending[0]
	} else if _, err := findOne(ctx, m, collEvents, bson.M{"tenant_id": t.id, "card_id": c.ID}, bySeq, &first); err != nil {
		return err
	}
	i := slices.IndexFunc(t.hooks, func(h trigger.Hook) bool { return t.ref(first.Actor.Via) == "hook:"+h.ID })
	if i < 0 {
		m.warnf("the card %s of %s is on no board, and its hook is unknown. Delete it", c.ID, t.id)
		return nil
	}
	c.BoardID = t.hooks[i].BoardID
	c.ColumnID = t.hooks[i].Columns.Open
	if c.Upstream.Facts[factState].Value == stateClosed {
		c.ColumnID = t.hooks[i].Columns.Closed
	}
	m.warnf("the card %s of %s was on no board, and is put on %s. Delete it if %s has an older card there", c.ID, t.id, tracker.NameOf(c.BoardID), c.Name())
	return nil
}
