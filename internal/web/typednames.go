package web

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// People type a title in any script, while a stored name has only Latin letters, digits and hyphens.

// oneLine returns a typed text without its surplus spaces.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// createTitled calls create with the name for a typed title. If the title yields none, it tries the noun, and then
// the noun with a number.
func createTitled(title, noun string, create func(name string) error) (name string, err error) {
	if tracker.NameFor(title) != "" {
		name = typedName(title)
		return name, create(name)
	}
	name = noun
	for n := 2; ; n++ {
		if err = create(name); !isStatus(err, http.StatusConflict) || n > numberedNamesMax+1 {
			return name, err
		}
		name = numberedName(noun, n)
	}
}

// freeBotName returns a name for the visitor's new bot that none of the others has. It is made of the title, if possible.
func (c *call) freeBotName(title, noun string, others []api.Bot) string {
	stem := cmp.Or(tracker.NameFor(title), noun)
	stem = c.ownName(strings.TrimRight(stem[:min(len(stem), botNameMax)], "-"))
	name := stem
	for n := 2; slices.ContainsFunc(others, func(other api.Bot) bool { return other.Name == name }); n++ {
		name = numberedName(stem, n)
	}
	return name
}

// readBotName gives a new bot its stored name. The name that a member types is the bot's title, so it can change.
func (c *call) readBotName(b *api.Bot) error {
	title := oneLine(c.PostForm.Get("name"))
	if !c.isMember() {
		b.Name = cmp.Or(b.Name, typedName(title))
		return nil
	}
	isKept := b.Name != "" && (!c.PostForm.Has("name") || title == c.called().Bot(b.Name))
	isTest := c.PostForm.Get("do") == "test"
	switch {
	case isKept, isTest && title == "":
		return nil
	case title == "":
		return wrong("name", "is required")
	case len([]rune(title)) > titleMax:
		return wrong("name", titleTooLong)
	}
	others, err := c.bots()
	if err != nil {
		return err
	}
	hasTitle := func(other api.Bot) bool {
		return other.ByMember && other.Name != b.Name && tracker.Fold(c.called().Bot(other.Name)) == tracker.Fold(title)
	}
	if slices.ContainsFunc(others, hasTitle) {
		return wrong("name", "is used by another webhook")
	}
	b.Title = title
	if b.Name == "" {
		b.Name = c.freeBotName(title, "webhook", others)
	}
	return nil
}

// The API's limit of a title. Its error would name a field that these forms lack.
const (
	titleMax     = 100
	titleTooLong = "must have at most 100 characters"
)

// typedList returns the entries of a text with commas. A label of the tenant that has a comma stays whole.
func (c *call) typedList(text string) []string {
	list := editor.SplitList(text)
	if len(list) > 1 {
		if known, _ := c.labels(); tracker.ContainsFold(known, strings.TrimSpace(text)) { // after an error, the commas count
			return []string{strings.TrimSpace(text)}
		}
	}
	return list
}
