package browser

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	code := m.Run()
	Close()
	os.Exit(code)
}

const (
	top = `<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Test</title>
<link rel="icon" href="data:,"><main><h1>Hello</h1>`
	form = top + `<form method="post"><label>Name <input name="name" value="old"></label>
<label>Colour <select name="colour"><option>red<option>green</select></label><button>Send</button></form></main>`
	board = top + `<ul id="from"><li draggable="true">Card</li></ul><ul id="to"><li>Here</li></ul><p id="log"></p></main>
<script src="/board.js"></script>`
	boardScript = `const log = text => document.getElementById('log').append(text + ' ')
const [from, to] = ['from', 'to'].map(id => document.getElementById(id))
from.ondragstart = e => { e.dataTransfer.setData('text/plain', 'card'); log('start') }
to.ondragover = e => { e.preventDefault(); if (!to.className) log(to.className = 'over') }
to.ondrop = e => { e.preventDefault(); log(e.dataTransfer.getData('text/plain')); to.append(from.firstChild) }
addEventListener('dragend', () => log('end'))`
	shifting       = top + `<form method="post" action="/form"><button name="name" value="Ada">Send</button></form></main><script src="/shifting.js"></script>`
	shiftingScript = `addEventListener('mousemove', () => { document.querySelector('h1').style.height = '200px' })`
	slow           = form + `<script src="/slow.js"></script>`
	slowScript     = `document.forms[0].action = '/form'
addEventListener('keyup', () => { for (const end = Date.now() + 1100; Date.now() < end;); }, { once: true })`
	faulty = top + `<p style="color: #999">Pale</p><img src="/missing.png"><img src="http://triggerd.example/x.png" alt="x"><script>alert(1)</script>
<script src="/fails.js"></script></main>`
)

func serve(t *testing.T) string {
	t.Helper()
	mux := http.NewServeMux()
	send := func(path, kind, body string) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind)
			w.Header().Set("Content-Security-Policy", "default-src 'self' data:; style-src 'unsafe-inline'; img-src * data:")
			fmt.Fprint(w, body)
		})
	}
	send("/form", "text/html", form)
	send("/board", "text/html", board)
	send("/board.js", "text/javascript", boardScript)
	send("/shifting", "text/html", shifting)
	send("/shifting.js", "text/javascript", shiftingScript)
	send("/slow", "text/html", slow)
	send("/slow.js", "text/javascript", slowScript)
	send("/faulty", "text/html", faulty)
	send("/fails.js", "text/javascript", "console.error('oh'); missing()")
	mux.HandleFunc("POST /form", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s<p>%s likes %s</p></main>", top, html.EscapeString(r.FormValue("name")), html.EscapeString(r.FormValue("colour")))
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func TestFormByMouse(t *testing.T) {
	t.Parallel()
	for _, open := range []func(testing.TB, string, ...*http.Cookie) *Page{Open, OpenWithoutScript} {
		p := open(t, serve(t)+"/form")
		p.Fill("Name", "Ada")
		p.Fill("Colour", "green")
		p.Click("button", "Send")
		p.See("p", "Ada likes green")
		p.Gone("button", "")
	}
}

func TestFillChoosesAnOptionOnASlowPage(t *testing.T) {
	t.Parallel()
	p := Open(t, serve(t)+"/slow")
	p.Fill("Colour", "gr") // an r by itself chooses red
	p.Click("button", "Send")
	p.See("p", "likes green")
}

func TestClickFollowsAnElementThatMoves(t *testing.T) {
	t.Parallel()
	p := Open(t, serve(t)+"/shifting")
	p.Click("button", "Send")
	p.See("p", "Ada likes")
}

func TestFormByKeyboard(t *testing.T) {
	t.Parallel()
	p := Open(t, serve(t)+"/form")
	p.TabTo("input", "Name")
	p.Type("Ada")
	p.Press("Tab", "Down", "Tab")
	p.Focused("button", "Send")
	p.Press("Enter")
	p.See("p", "Ada likes green")
	p.CheckAccessibleInEachLook()
}

func TestDragAndDrop(t *testing.T) {
	t.Parallel()
	p := Open(t, serve(t)+"/board")
	card := p.Lift("li", "Card")
	card.Over("#to", "")
	p.See("#log", "start over")
	card.Drop()
	p.See("#to", "Card")
	p.See("#log", "start over card end")
}

func TestFaultsAreFound(t *testing.T) {
	t.Parallel()
	p := Open(t, serve(t)+"/faulty")
	rules := map[string]bool{}
	for _, f := range p.findings(allRules) {
		rules[f.Rule] = true
	}
	assert.Contains(t, rules, "color-contrast")
	assert.Contains(t, rules, "image-alt")
	text := fmt.Sprint(p.found())
	for _, want := range []string{"404", "beyond this machine: http://triggerd.example/x.png", "Content Security Policy", "oh", "missing is not defined"} {
		assert.Contains(t, text, want)
	}
	p.Allow("") // all of them
	assert.Empty(t, p.found())
}

func TestMissingBrowser(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv(EnvPath, "")
	_, err := find([]string{"chromium", "google-chrome"})
	require.ErrorContains(t, err, "apt-get install chromium")
}
