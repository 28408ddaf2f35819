package browser

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	cdplog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const (
	patience = wait.Deadline
	tick     = 10 * time.Millisecond
)

//go:embed page.js
var helpers string

// Look is how a reader sees a page.
type Look struct {
	Name          string
	Width, Height int64
	Dark          bool
}

// The looks that a page has to be good in.
var (
	Light = Look{"light", 1440, 900, false}
	Dark  = Look{"dark", 1440, 900, true}
	Phone = Look{"phone", 390, 844, false}
)

// Page is a tab in the browser.
type Page struct {
	t     testing.TB
	ctx   context.Context
	drags chan *input.DragData

	mu      sync.Mutex
	faults  []string
	allowed []string
}

// Open opens the address in a new tab that shares nothing with others, with cookies.
func Open(t testing.TB, address string, cookies ...*http.Cookie) *Page {
	t.Helper()
	p := blank(t)
	p.open(address, cookies)
	return p
}

// OpenWithoutScript is Open in a browser that runs no JavaScript.
func OpenWithoutScript(t testing.TB, address string, cookies ...*http.Cookie) *Page {
	t.Helper()
	p := blank(t)
	call(p, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	p.open(address, cookies)
	return p
}

func (p *Page) open(address string, cookies []*http.Cookie) {
	p.t.Helper()
	for _, c := range cookies {
		call(p, network.SetCookie, network.SetCookieParams{Name: c.Name, Value: c.Value, URL: address})
	}
	p.Go(address)
}

func blank(t testing.TB) *Page {
	t.Helper()
	tier.Needs(t, "Chromium")
	parent, err := start()
	require.NoError(t, err)
	p := &Page{t: t, drags: make(chan *input.DragData, 1)}
	ctx, cancel := chromedp.NewContext(parent, chromedp.WithNewBrowserContext(), chromedp.WithListener(p.listen))
	p.ctx = ctx
	t.Cleanup(func() {
		if t.Failed() {
			p.describe()
		}
		cancel()
		for _, fault := range p.found() {
			t.Errorf("the page: %s", fault)
		}
	})
	require.NoError(t, chromedp.Do(ctx))
	p.Look(Light)
	return p
}

// call sends a command of the DevTools protocol.
func call[P, R any](p *Page, command cdp.Command[P, R], params P) R {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	result, err := chromedp.Call(ctx, command, params)
	require.NoError(p.t, err, command.Method)
	return result
}

// Go opens the address and waits until it is loaded.
func (p *Page) Go(address string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	require.NoError(p.t, chromedp.Do(ctx, chromedp.Navigate(address)), address)
}

// At waits until the address of the page begins with the path, below the page's data-root if it has one.
// A page below the path counts only if the path ends with a slash, so that a form is not taken for the page after it.
func (p *Page) At(path string) {
	p.t.Helper()
	until(p, func(here string) bool {
		rest, ok := strings.CutPrefix(here, path)
		return ok && !strings.HasPrefix(rest, "/")
	}, "here")
}

// Look changes the size of the page and its colour scheme.
func (p *Page) Look(l Look) {
	p.t.Helper()
	scheme := "light"
	if l.Dark {
		scheme = "dark"
	}
	call(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: l.Width, Height: l.Height, DeviceScaleFactor: 1})
	call(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
}

// listen records what is wrong on the page.
func (p *Page) listen(event any) {
	var fault string
	switch e := event.(type) {
	case *input.EventDragIntercepted:
		p.drags <- e.Data
	case *runtime.EventExceptionThrown:
		fault = (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error()
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError || e.Type == runtime.ConsoleAPICalledTypeAssert {
			said := []string{"it logs an error:"}
			for _, arg := range e.Args {
				said = append(said, string(arg.Value)+arg.Description)
			}
			fault = strings.Join(said, " ")
		}
	case *cdplog.EventEntryAdded:
		if e.Entry.Level == cdplog.EntryLevelError {
			fault = strings.TrimSpace(e.Entry.Text + " " + e.Entry.URL)
		}
	case *network.EventRequestWillBeSent:
		if !local(e.Request.URL) {
			fault = "it sends a request beyond this machine: " + e.Request.URL
		}
	}
	if fault != "" {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.faults = append(p.faults, fault)
	}
}

func local(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" { // data:, blob:, about:
		return err == nil
	}
	ip, err := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || err == nil && ip.IsLoopback()
}

// Allow has the page's errors that contain the text not fail the test.
func (p *Page) Allow(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.allowed = append(p.allowed, text)
}

// found returns the page's errors that are not allowed.
func (p *Page) found() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.faults), func(fault string) bool {
		return slices.ContainsFunc(p.allowed, func(text string) bool { return strings.Contains(fault, text) })
	})
}

// describe shows what a reader saw when the test failed. `go test -artifacts` keeps the picture.
func (p *Page) describe() {
	ctx, cancel := context.WithTimeout(p.ctx, 5*time.Second)
	defer cancel()
	text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](`location.href + '\n' + document.body.innerText.slice(0, 3000)`))
	p.t.Logf("the page when the test failed: %s", text)
	picture, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	if err != nil {
		return
	}
	file := filepath.Join(p.t.ArtifactDir(), "page.png")
	if os.WriteFile(file, picture, 0o600) == nil {
		p.t.Logf("its picture: %s", file)
	}
}

// ask calls a function of page.js.
func ask[T any](p *Page, function string, args ...any) (answer T, err error) {
	list, err := json.Marshal(append([]any{}, args...))
	if err != nil {
		return answer, err
	}
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	raw, err := chromedp.Run(ctx, chromedp.Evaluate[[]byte](fmt.Sprintf("%s.%s(...%s)", strings.TrimSpace(helpers), function, list)))
	if err != nil {
		return answer, err
	}
	return answer, json.Unmarshal(raw, &answer)
}

// until asks until the answer is good. An error may only mean that another page is loading.
func until[T any](p *Page, good func(T) bool, function string, args ...any) T {
	p.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(tick) {
		answer, err := ask[T](p, function, args...)
		if err == nil && good(answer) {
			return answer
		}
		if time.Now().After(deadline) {
			require.FailNowf(p.t, "not on the page", "%s%q: %v, %v", function, args, answer, err)
		}
	}
}

func yes(b bool) bool { return b }

// See waits for a visible element that matches the CSS selector and contains the text.
func (p *Page) See(selector, text string) {
	p.t.Helper()
	until(p, yes, "sees", selector, text)
}

// Gone waits until there is no such element.
func (p *Page) Gone(selector, text string) {
	p.t.Helper()
	until(p, func(sees bool) bool { return !sees }, "sees", selector, text)
}

// Text returns the visible text of the first element that matches.
func (p *Page) Text(selector string) string {
	p.t.Helper()
	return until(p, func(text string) bool { return text != "" }, "text", selector)
}

// Count waits until n visible elements match the selector.
func (p *Page) Count(n int, selector string) {
	p.t.Helper()
	until(p, func(have int) bool { return have == n }, "count", selector)
}

// CheckWidth fails the test if the page scrolls sideways on a desktop or a phone.
func (p *Page) CheckWidth() {
	p.t.Helper()
	for _, look := range []Look{Phone, Light} {
		p.Look(look)
		overflow, err := ask[int](p, "overflow")
		require.NoError(p.t, err)
		require.Zero(p.t, overflow, "the page is too wide (%s)", look.Name)
	}
}

// CheckOverlap fails the test if two texts cover each other on a desktop or a phone.
func (p *Page) CheckOverlap() {
	p.t.Helper()
	for _, look := range []Look{Phone, Light} {
		p.Look(look)
		overlaps := until(p, func(pairs *[]string) bool { return pairs != nil }, "overlaps")
		require.Empty(p.t, *overlaps, "texts overlap (%s)", look.Name)
	}
}

type point struct{ X, Y float64 }

// point waits until the element stands still and nothing covers it.
func (p *Page) point(selector, text string) point {
	p.t.Helper()
	var last *point
	return *until(p, func(now *point) bool {
		still := now != nil && last != nil && *now == *last
		last = now
		return still
	}, "point", selector, text)
}

func (p *Page) mouse(kind input.DispatchMouseEventType, at point, buttons int64) {
	p.t.Helper()
	e := input.DispatchMouseEventParams{Type: kind, X: at.X, Y: at.Y, Button: input.MouseButtonLeft, ClickCount: 1}
	if kind == chromedp.MouseMoved {
		e.ClickCount = 0
	}
	if buttons != 0 {
		e.Buttons = buttons
	} else if kind == chromedp.MouseMoved {
		e.Button = input.MouseButtonNone
	}
	call(p, input.DispatchMouseEvent, e)
}

// Click clicks on the element that See would find.
func (p *Page) Click(selector, text string) {
	p.t.Helper()
	p.Rest(selector, text)()
}

// Fill types the value into the field with this label, in place of what it contains. In a
// menu it chooses the option that begins with the value.
func (p *Page) Fill(label, value string) {
	p.t.Helper()
	kind := until(p, func(name string) bool { return name != "" }, "field", label)
	if value == "" {
		p.Press("Backspace")
		return
	}
	if kind == "select" { // a slow page interrupts a menu's search by typing
		until(p, yes, "choose", label, value)
		return
	}
	p.Type(value)
}

// Type types the text where the focus is.
func (p *Page) Type(text string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	require.NoError(p.t, chromedp.Do(ctx, chromedp.KeyEvent(text)))
}

var keys = map[string]string{
	"Tab": kb.Tab, "Enter": kb.Enter, "Escape": kb.Escape, "Space": " ", "Backspace": kb.Backspace,
	"Up": kb.ArrowUp, "Down": kb.ArrowDown, "Left": kb.ArrowLeft, "Right": kb.ArrowRight,
}

// Press presses keys, one after the other: "Tab", "Enter", "Escape", "Space",
// "Backspace", "Up", "Down", "Left", "Right", or a letter.
func (p *Page) Press(names ...string) {
	p.t.Helper()
	for _, name := range names {
		key, ok := keys[name]
		if !ok {
			require.Len(p.t, name, 1, "an unknown key")
			key = name
		}
		p.Type(key)
	}
}

// TabTo presses Tab until the element that See would find has the focus.
func (p *Page) TabTo(selector, text string) {
	p.t.Helper()
	p.See(selector, text)
	for range 300 {
		p.Press("Tab")
		if focused, err := ask[bool](p, "focused", selector, text); err == nil && focused {
			return
		}
	}
	require.FailNowf(p.t, "can't be reached by Tab", "%s %q", selector, text)
}

// Focused waits until the element that See would find has the focus.
func (p *Page) Focused(selector, text string) {
	p.t.Helper()
	until(p, yes, "focused", selector, text)
}

// AsksBeforeLeaving reports whether the page would have the browser ask before it is closed.
func (p *Page) AsksBeforeLeaving() bool {
	p.t.Helper()
	return until(p, func(bool) bool { return true }, "asksBeforeLeaving")
}

// Picture returns what is visible, as a WebP file.
func (p *Page) Picture() []byte {
	p.t.Helper()
	quality := int64(85)
	return call(p, page.CaptureScreenshot, page.CaptureScreenshotParams{Format: page.CaptureScreenshotFormatWebp, Quality: &quality}).Data
}
