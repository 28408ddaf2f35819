package pages_test

import (
	"testing"
)

func TestUndoARule(t *testing.T) {
	t.Parallel()
	s := startSupport(t)
	s.create(t, "subscriptions", `{"name": "sweep", "on": {"board": "support", "to": "new"}, "do": {"move": "solved", "add_labels": ["stale"], "comment": "Closing."}}`)
	s.create(t, "subscriptions", `{"name": "keep", "if": {"labels_all": ["stale", "vip"]}, "do": {"remove_labels": ["stale"], "comment": "Kept."}}`)
	s.card(t, "Refund", "billing")
	s.card(t, "Checkout is down", "vip")
	p := s.open(t, "/w/home/cards/support-1")
	p.See(".log", "Closing.")
	p.Go(s.URL + "/w/home/cards/support-2")
	p.See(".log", "Kept.")
	p.Go(s.URL + "/w/home/triggers/sweep")
	p.Click("a", "Undo…")
	p.See("td", "keep has changed it since")
	p.CheckAccessible()
	p.Click("label", "Also revert")
	p.See("p", "Undo would revert 1 reaction")
	p.Fill("Changes since", "2h")
	p.Click("button", "Pause and undo")
	p.See(".notice", "Nothing was undone")
	p.CheckAccessibleInEachLook()
	p.Fill("Correction", "This stays open.")
	p.Click("button", "Pause and undo")
	p.See("p", "Restored 2 cards")
	p.See("p", "Added the correction to 2 cards")
	p.Go(s.URL + "/w/home/triggers/sweep")
	p.See(".state", "Undone")
}
