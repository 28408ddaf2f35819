package tracker

import (
	"cmp"
	"slices"
	"time"
)

const (
	// LabelingsKept is how many ended labelings a card remembers.
	LabelingsKept = 100
	// cancelAfter is how long a label must have been on a card for its removal to
	// cancel a launch that still waits. A label that is removed sooner still launches:
	// people tidy up right after they have set a label.
	cancelAfter = time.Minute
)

// Labeling is the time during which a label is on a card. It begins with the write that
// adds the label, and ends when the label is taken off or an effect uses it. At most
// one effect uses a labeling (W7, one-shot labels).
type Labeling struct {
	Label string `json:"label"` // under Fold
	// Rev is the card's Rev with which the labeling began.
	Rev int64     `json:"rev"`
	At  time.Time `json:"at"` // database time
	// UsedBy is the id of the effect that used the labeling.
	UsedBy string `json:"used_by,omitempty"`
	// TakenOff says that the label was removed more than a minute after it was set, and
	// not by an effect. This cancels a launch that still waits.
	TakenOff bool `json:"taken_off,omitempty"`
	// CommentMissing says that the action that added the label has a comment that the card's issue lacks. CommentAt
	// is when a retry posted that comment.
	CommentMissing bool      `json:"comment_missing,omitempty"`
	CommentAt      time.Time `json:"comment_at,omitempty,omitzero"`
	// CausedAt is when the event occurred whose action has added the label to an issue, without a comment. CausedBy is
	// that event's actor, unless it was another action. TrackLabels sets Rev and At of such a labeling.
	CausedAt time.Time `json:"caused_at,omitempty,omitzero"`
	CausedBy string    `json:"caused_by,omitempty"`
	// CauseURL is the address of that event's comment, if it has one.
	CauseURL string `json:"cause_url,omitempty"`
}

func (s Labeling) over() bool { return s.UsedBy != "" || s.TakenOff }

// SetLabel adds a label to the card. If the card has it already, a new labeling begins
// all the same, as if the label had been removed and added.
func (c *Card) SetLabel(label string) {
	if !c.HasLabel(label) {
		c.Labels = append(c.Labels, UniqueFold([]string{label})...)
	}
	f := Fold(label)
	c.Labelings = slices.DeleteFunc(c.Labelings, func(s Labeling) bool { return !s.over() && s.Label == f })
}

// RenameLabel renames a label of the card. Its labeling does not end.
func (c *Card) RenameLabel(from, to string) {
	i := indexFold(c.Labels, from)
	if i < 0 {
		return
	}
	for j := range c.Labelings {
		if s := &c.Labelings[j]; !s.over() && s.Label == Fold(from) {
			s.Label = Fold(to)
		}
	}
	c.Labels[i] = to
	c.Labels = UniqueFold(c.Labels)
}

// CancelLabel records that a label was removed on GitHub. The card may not have it any
// more, because an effect has used it. If that effect's launch still waits, it is
// cancelled.
func (c *Card) CancelLabel(label string, now time.Time) {
	f := Fold(label)
	for i := len(c.Labelings) - 1; i >= 0; i-- { // the latest labeling
		if s := &c.Labelings[i]; s.Label == f {
			s.TakenOff = s.TakenOff || !s.At.IsZero() && now.Sub(s.At) > cancelAfter
			return
		}
	}
}

// TrackLabels updates Labelings after a change of Labels. Each write of a card must
// call it, with Rev set to that of the write.
func (c *Card) TrackLabels(now time.Time) {
	on := make(map[string]bool, len(c.Labels))
	for _, l := range c.Labels {
		on[Fold(l)] = true
	}
	over := -LabelingsKept
	kept := c.Labelings[:0]
	for _, s := range c.Labelings {
		if s.At.IsZero() && !s.CausedAt.IsZero() {
			s.Rev = c.Rev
			s.At = now
		}
		if !s.over() && !on[s.Label] {
			s.TakenOff = now.Sub(s.At) > cancelAfter
			if !s.TakenOff {
				continue // forgotten, so that a waiting effect can still use it
			}
		}
		if s.over() {
			over++
		} else {
			delete(on, s.Label)
		}
		kept = append(kept, s)
	}
	for _, l := range c.Labels {
		if f := Fold(l); on[f] {
			kept = append(kept, Labeling{Label: f, Rev: c.Rev, At: now})
		}
	}
	slices.SortStableFunc(kept, func(a, b Labeling) int { return cmp.Compare(a.Rev, b.Rev) })
	c.Labelings = slices.DeleteFunc(kept, func(s Labeling) bool {
		if !s.over() || over <= 0 {
			return false
		}
		over--
		return true
	})
}

// Labeling returns the labeling of a label that began at a revision of the card.
//
// If the card does not know the labeling, the label was removed within a minute, and an
// effect may still use it. But the card may also have forgotten it, if it remembers
// LabelingsKept ended labelings and this one is older. Then it counts as TakenOff, so
// that it is never used twice.
func (c *Card) Labeling(label string, rev int64) Labeling {
	f, over, forgotten := Fold(label), 0, false
	for _, s := range c.Labelings {
		if s.Label == f && s.Rev == rev {
			return s
		}
		if s.over() {
			forgotten = forgotten || over == 0 && rev < s.Rev
			over++
		}
	}
	return Labeling{Label: f, Rev: rev, TakenOff: forgotten && over >= LabelingsKept}
}

// UseLabel records that an effect uses a labeling of a label. It reports whether that
// labeling had not ended, so that the label is still on the card.
func (c *Card) UseLabel(label string, rev int64, effectID string) (on bool) {
	f := Fold(label)
	for i := range c.Labelings {
		if s := &c.Labelings[i]; s.Label == f && s.Rev == rev {
			on, s.UsedBy = !s.over(), effectID
			return on
		}
	}
	c.Labelings = append(c.Labelings, Labeling{Label: f, Rev: rev, UsedBy: effectID})
	return false
}

// UsedBy reports whether the effect has used a label of the card.
func (c *Card) UsedBy(effectID string) bool {
	return slices.ContainsFunc(c.Labelings, func(s Labeling) bool { return s.UsedBy == effectID })
}

// LabelRev returns the card's Rev since which the snapshot's label is there, or 0 if
// the snapshot does not have the label.
func (s *Snapshot) LabelRev(label string) int64 {
	if i := indexFold(s.Labels, label); i >= 0 && i < len(s.LabelRevs) {
		return s.LabelRevs[i]
	}
	return 0
}
