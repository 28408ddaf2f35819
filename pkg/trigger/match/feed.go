package match

import (
	"reflect"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// firesFeed reports whether an event changes a keyed card, whoever caused it, unless the application already has the
// card's state (W39, the feed).
func firesFeed(e *trigger.Event) bool { return changesKeyedCard(e) && !e.Change.NoEcho }

func changesKeyedCard(e *trigger.Event) bool {
	deletes := e.Kind == tracker.KindDeleted || e.BoardID == "" // the deletion of an unknown key has no board
	return e.Source == trigger.SourceBoard && e.OfKeyedCard() && !deletes
}

// describeFeed adds the only condition of a feed.
func describeFeed(v *Verdict, e *trigger.Event) {
	found := string(e.Kind)
	short := "a feed sends only changes of existing cards"
	switch {
	case !e.OfKeyedCard():
		found = "no card with a key"
		short = "it has no key"
	case e.Change.NoEcho:
		found = "a change whose state equals the card"
		short = "the application already has this state"
	}
	v.add("feed", firesFeed(e), "a change of a keyed card", found, short)
}

// checkFeed rejects every field that could keep a change from the feed's bot, or change the card again. It lists the
// allowed fields, so that a new one is rejected too.
func (f *faults) checkFeed(s *trigger.Subscription) {
	for field, value := range reflect.ValueOf(s.SubscriptionSpec).Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		allowed := isUnset(value)
		switch name {
		case "feed", "compact", "title", "disabled", "bot", "args":
			allowed = true
		case "mode":
			allowed = s.Mode != trigger.ModePromote
		case "outsiders":
			allowed = allowed || s.Outsiders == trigger.OutsidersAllow
		}
		if !allowed {
			f.add(name, "can't be combined with feed, which launches its bot for every change of a keyed card: remove it")
		}
	}
	if s.Compact && len(s.Args) > 0 {
		f.add("args", "can't be combined with compact, whose launches have no args: remove one of them")
	}
}

// isUnset reports whether a field has no effect. That includes an empty list and a limit of 0.
func isUnset(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer:
		return v.IsNil() || (v.Elem().CanInt() && v.Elem().IsZero())
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Struct:
		for _, part := range v.Fields() {
			if !isUnset(part) {
				return false
			}
		}
		return true
	default:
		return v.IsZero()
	}
}
