package web

import (
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// shownLink is a link of a card. URL is empty if Text is no web address.
type shownLink struct {
	URL, Text string
	State     tracker.PullState
}

// cardLinks returns the latest links of a card, up to limit if that is not 0. runURL is the last of
// them, unless the card has it anyway.
func cardLinks(card api.CardHead, runURL string, limit int) (shown []shownLink) {
	links := card.Links
	if runURL != "" && !slices.ContainsFunc(links, func(l string) bool { return tracker.LinkKey(l) == tracker.LinkKey(runURL) }) {
		links = append(slices.Clone(links), runURL)
	}
	if limit > 0 {
		links = links[max(0, len(links)-limit):]
	}
	for _, link := range links {
		l := shownLink{Text: link, State: card.PullStates[link]}
		if _, url := tracker.ParsePullURL(link); trigger.HostOf(link) != "" || link == runURL {
			l.URL = link
		} else {
			l.URL = url
		}
		shown = append(shown, l)
	}
	return shown
}
