package web

import (
	"cmp"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	chat "github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/internal/testing/pagetext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var (
	// slug matches the stored names of wordsSite, and the short id of a launch, which has one.
	slug = regexp.MustCompile(`(?i)slug|(slack|webhook)-\d|webhook webhook`)
	// codeInWarning matches a variable, an operator or a field of the API.
	codeInWarning = regexp.MustCompile(`\$\{|==|&&|\b(card|event|on|if|do|args)\.[a-z]|\b[a-z]+_[a-z]+\b|\bwhen:`)
	// scriptText matches a string, and scriptComment a comment.
	scriptText    = regexp.MustCompile("\"[^\"\n]*\"|'[^'\n]*'|`[^`\n]*`")
	scriptComment = regexp.MustCompile(`(?m)(^|\s)//.*$|(?s:/\*.*?\*/)`)
	// anyTrigger matches the part of an address that names a trigger or one of its runs, and runNumber the run's part.
	anyTrigger = regexp.MustCompile(`(\d+,)?(m-)?slug-[\w-]+`)
	runNumber  = regexp.MustCompile(`/runs/\d+,`)
	// quotedSentence matches the name of a trigger, which may have its author's code.
	quotedSentence = regexp.MustCompile(`“When [^”]*”`)
)

// wordsReader collects what a member reads.
type wordsReader struct {
	t *testing.T
	v *visitor
	// places has the first place of each text.
	places map[string]string
	// buttons has the request of each button, by its address and its value. Those of all triggers count as one.
	buttons map[string]press
	scripts map[string]bool
}

// press is the request that a button sends.
type press struct {
	action string
	values []string
}

func (r *wordsReader) read(place string, texts ...string) {
	for _, text := range texts {
		if text = strings.TrimSpace(text); r.places[text] == "" {
			r.places[text] = place
		}
	}
}

// readPage reads a page, and returns its links.
func (r *wordsReader) readPage(place string, got seen) []string {
	require.Less(r.t, got.Status, http.StatusInternalServerError, place)
	page, err := html.Parse(strings.NewReader(got.Body))
	require.NoError(r.t, err)
	texts, links := pagetext.Shown(page)
	r.read(place, texts...)
	for n := range page.Descendants() {
		switch {
		case n.Type != html.ElementNode:
		case n.Data == "script":
			r.scripts[path.Base(pagetext.Attribute(n, "src"))] = true
		case n.Data == "button":
			r.noteButton(got.Path, page, n)
		}
	}
	return links
}

// noteButton records the request of a button that posts a form.
func (r *wordsReader) noteButton(here string, page, button *html.Node) {
	id := pagetext.Attribute(button, "form")
	forms := button.Ancestors()
	if id != "" {
		forms = page.Descendants()
	}
	for form := range forms {
		isItsForm := form.Data == "form" && (id == "" || pagetext.Attribute(form, "id") == id)
		if !isItsForm || pagetext.Attribute(form, "method") != "post" || pagetext.Attribute(button, "type") == "button" {
			continue
		}
		p := press{cmp.Or(pagetext.Attribute(button, "formaction"), pagetext.Attribute(form, "action"), here), formValues(form)}
		value := pagetext.Attribute(button, "value")
		if name := pagetext.Attribute(button, "name"); name != "" {
			p.values = append(p.values, name, value)
		}
		if strings.HasPrefix(p.action, "/w/acme") {
			r.buttons[anyTrigger.ReplaceAllString(p.action, "…")+" "+value] = p
		}
	}
}

// likePages returns what the pages have in common of which the walk reads only one: the runs of a trigger, its own
// page with any query, and for all triggers each further page.
func likePages(address string) string {
	address = runNumber.ReplaceAllString(address, "/runs/")
	page, _, _ := strings.Cut(address, "?")
	switch parent := path.Dir(page); {
	case page == "/w/acme/triggers/new", page == "/w/acme/runs", strings.HasPrefix(parent, "/w/acme/triggers/"):
		return anyTrigger.ReplaceAllString(address, "…")
	case parent == "/w/acme/triggers":
		return page
	}
	return address
}

// walk reads some pages, and all to which they lead.
func (r *wordsReader) walk(queue ...string) {
	queued := make(map[string]bool)
	for _, address := range queue {
		queued[likePages(address)] = true
	}
	for i := 0; i < len(queue); i++ {
		for _, link := range r.readPage(queue[i], r.v.get(r.t, queue[i])) {
			link, _, _ = strings.Cut(link, "#")
			address, err := url.Parse(link)
			require.NoError(r.t, err)
			if strings.HasPrefix(link, "/w/acme") && len(address.Query()) < 2 && !queued[likePages(link)] { // filters combine endlessly
				queued[likePages(link)] = true
				queue = append(queue, link)
			}
		}
	}
	r.t.Logf("%d pages", len(queue))
}

// pressAll presses each button that the walk has found, those that delete last, and reads the page that follows.
func (r *wordsReader) pressAll() {
	buttons := maps.Clone(r.buttons)
	deletes := func(key string) int { return strings.Count(key, "/delete") + strings.Count(key, "/discard") }
	for _, key := range slices.SortedFunc(maps.Keys(buttons), func(a, b string) int { return cmp.Or(deletes(a)-deletes(b), cmp.Compare(a, b)) }) {
		r.readPage("POST "+key, r.v.post(r.t, buttons[key].action, buttons[key].values...))
	}
	r.t.Logf("%d buttons", len(buttons))
}

// readScripts reads the texts of the scripts that the pages have loaded.
func (r *wordsReader) readScripts() {
	for name := range r.scripts {
		source, err := fs.ReadFile(files, "assets/"+name)
		require.NoError(r.t, err)
		texts := scriptText.FindAllString(scriptComment.ReplaceAllString(string(source), ""), -1)
		isKeyOrSelector := func(text string) bool { return !strings.Contains(text, " ") || text[1] == '#' }
		r.read(name, slices.DeleteFunc(texts, isKeyOrSelector)...)
	}
}

// readSent reads the Slack messages and the banners.
func (r *wordsReader) readSent(s *hexSite) {
	for _, body := range slices.Concat(s.take("m-slack"), s.take("m-slack-2")) {
		r.read("Slack", regexp.MustCompile(`<https[^|]*\|`).ReplaceAllString(chat.Slack(&body), ""))
	}
	incidents, err := s.api.Health().Incidents(r.t.Context(), "acme", nil)
	require.NoError(r.t, err)
	for _, incident := range incidents {
		if incident.ByMember {
			r.read("a banner", "a banner: "+incident.Summary)
		}
	}
}

func (r *wordsReader) has(part string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(r.places)), func(text string) bool { return strings.Contains(text, part) })
}

func TestMembersReadNoSlugNoIDAndNoneOfOurWords(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := wordsSite(t)
		r := &wordsReader{t, s.signedIn(s.member), make(map[string]string), make(map[string]press), make(map[string]bool)}
		// No link leads a member to some of these, but their addresses work.
		start := strings.Fields(hexed(`/w/acme /w/acme/upcoming /w/acme/runs?all=1 /w/acme/attention /w/acme/bots /w/acme/bots/new /w/acme/boards
			/w/acme/triggers/m-slug-triage/undo?since=1h /w/acme/triggers/m-slug-ping/undo?since=1h /w/acme/triggers/m-slug-check/run-all /w/acme/triggers/m-slug-each/run-all
			/w/acme/triggers/m-slug-triage/run-all /w/acme/triggers/m-slug-rival/run-all /w/acme/triggers/m-slug-weekly/run-all /w/acme/triggers/m-slug-leave/delete
			/w/acme/cards/key:$one /w/acme/cards/key:$two /w/acme/cards/key:$tri /w/acme/cards/key:$gone /w/acme/boards/$site /w/acme/cards/notes-1/moves
			/w/acme/triggers/m-missing /w/acme/bots/m-missing /w/acme/runs/1,m-missing /w/acme/settings /w/other`))
		for _, name := range slices.Sorted(maps.Keys(wordsTriggers)) {
			start = append(start, hexed("/w/acme/triggers/m-slug-"+name+"?why=key:$two"))
		}
		r.walk(start...)
		r.readSent(s)
		r.readScripts()

		s.limitRuns(t.Context(), 1)
		s.change("$one", `"move":"$done"`)
		for _, address := range []string{"/w/acme/triggers", "/w/acme/upcoming", hexed("/w/acme/triggers/m-slug-fail?why=key:$one")} {
			r.readPage(address+" at the limit", r.v.get(t, address))
		}
		r.readSent(s)
		s.limitRuns(t.Context(), 100_000)
		r.pressAll()
		r.readSent(s)

		for _, text := range slices.Sorted(maps.Keys(r.places)) {
			for _, unwanted := range []*regexp.Regexp{slug, pagetext.ObjectID, pagetext.OurWords, pagetext.CommandLine, pagetext.MemberPrefix} {
				if unwanted.MatchString(text) {
					t.Errorf("%s shows %.300q", r.places[text], text)
					break
				}
			}
			if strings.HasPrefix(text, "Warning about ") && codeInWarning.MatchString(quotedSentence.ReplaceAllString(text, "")) {
				t.Errorf("%s has code in %.300q", r.places[text], text)
			}
		}
		for _, want := range []string{
			"a banner: requests to the webhook “broken” have failed with status 404", "a banner: your triggers do nothing", "a banner: the trigger “When a",
			"Warning about ", "No response", "it would cause a loop", "a deleted trigger", "ending is paused", "Archive the card", "a digest of the cards on Website*: ",
			"add the label Tidy labeled it",
		} {
			assert.True(t, r.has(want), "the walk has missed %q", want)
		}
	})
}

func TestALabelKeepsItsNameBesideATriggerOfThatName(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.website.Labels = append(s.website.Labels, tracker.BoardLabel{ID: hexed("$tidy"), Name: "m-tidy"})
		s.declare()
		s.post(s.member, "/subscriptions", `{"name":"m-tidy","on":{"board":"$site"},"if":{"columns":["$todo"]},"for":"2d","do":{"add_labels":["$tidy"]}}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)

		for _, token := range []string{s.member, s.editor} {
			upcoming := html.UnescapeString(s.signedIn(token).get(t, "/w/acme/upcoming").Body)
			assert.Contains(t, upcoming, "<bdi>+m-tidy</bdi>")
		}
	})
}
