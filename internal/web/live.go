package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	background "github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// An open page follows its tenant (live.js) by a stream of server-sent events:
//
//	card       a card of the page's board: its id, column and HTML. Without HTML it has left
//	column     the header of a column of the board: its id and HTML
//	sums       the numbers in the board's bar: their HTML
//	attention  the badge in the top bar
//	change     the ids of the cards that have changed, for panels and lists
//	reload     too much has changed to send it: the page has to be read again
//
// It is made of the API's stream, which a visitor reads with his own token. So the stream ends as
// that one does, and also when the board's columns change.

// liveCards is how many cards are sent at once.
const liveCards = 50

// Stream returns the address of the page's stream; "" if it has none.
func (v *view) Stream() string {
	_, confirms := v.Data.(*confirmation) // a live page would read itself again while its subject is deleted
	if v.Me == nil || v.Tenant == "" || confirms {
		return ""
	}
	query := url.Values{}
	b, _ := v.Data.(*boardPage)
	if card, ok := v.Data.(*cardPage); ok {
		b = card.Under
	}
	if b != nil && b.Text == "" { // what was found by a text gets no more cards
		query = url.Values{"board": {b.Name}, "after": {strconv.FormatInt(b.Seq, 10)}, "columns": {b.shownColumns()}}
	}
	return v.To("stream") + "?" + query.Encode()
}

// liveBehind is how many events a page may be behind. To read it again is cheaper then.
const liveBehind = 200

func (p *Pages) liveRoutes() { p.mux.HandleFunc("GET /w/{tenant}/stream", p.signedIn(p.stream)) }

func (p *Pages) stream(c *call) {
	ctx, end := context.WithCancel(c.Context())
	defer end()
	if board := c.URL.Query().Get("board"); board != "" {
		columns, err := c.columnsOf(ctx, board)
		if err != nil {
			p.fail(c, err)
			return
		}
		go background.Guard(&p.Logger, func() {
			defer end() // when its stream has ended, a page reads itself again
			p.awaitOtherColumns(ctx, c, board, cmp.Or(c.URL.Query().Get("columns"), columns))
		})()
	}
	query := url.Values{}
	if after := c.URL.Query().Get("after"); after != "" {
		var log ops.TenantStatus
		if _, err := c.api.Get(c.Context(), c.path(), nil, &log); err != nil {
			p.fail(c, err)
			return
		}
		if seq, _ := strconv.ParseInt(after, 10, 64); log.Seq-seq > liveBehind {
			c.w.Header().Set("Content-Type", "text/event-stream")
			_, _ = c.w.Write([]byte("event: reload\ndata:\n\n"))
			return
		}
		query.Set("after", after)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, c.path("events", "stream")+"?"+query.Encode(), http.NoBody) //nolint:gosec // it stays in this process
	if err != nil {
		p.fail(c, err)
		return
	}
	r.RemoteAddr = c.RemoteAddr
	r.Header.Set("Authorization", "Bearer "+p.session(c.Request))
	p.API.ServeHTTP(&liveWriter{c.w, p, c, c.URL.Query().Get("board"), p.live.reader()}, r)
}

// liveWriter turns the API's stream into that of a page. Each write has whole messages.
type liveWriter struct {
	http.ResponseWriter
	pages *Pages
	call  *call
	board string
	cache *liveReader
}

// Unwrap is for http.ResponseController.
func (w *liveWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *liveWriter) Write(text []byte) (int, error) {
	out := text
	if bytes.Contains(text, []byte("\ndata: ")) {
		// All visitors of a role who look at a board get the same.
		key := liveKey{w.call.Tenant, w.board, w.call.Me.Role, sha256.Sum256(text)}
		var err error
		out, err = w.cache.get(key, func() ([]byte, error) { return w.pages.news(w.call, w.board, text) })
		if refused, ok := errors.AsType[*client.Error](err); ok && refused.Status == http.StatusUnauthorized {
			return 0, err // ends the stream
		}
		if err != nil {
			w.pages.Logger.Warn().Err(err).Str("tenant", w.call.Tenant).Msg("a change could not be rendered: the browser reloads it")
			out = []byte("event: reload\ndata:\n\n")
		}
	}
	_, err := w.ResponseWriter.Write(out)
	return len(text), err
}

// news returns what a page has to show after some messages of the API's stream.
func (p *Pages) news(c *call, board string, text []byte) ([]byte, error) {
	c.shown = nil       // names may have changed since the stream's last update
	cards := []string{} // not null: the script looks into it
	columns, effects := false, false
	for message := range bytes.SplitSeq(text, []byte("\n\n")) {
		head, data, _ := bytes.Cut(message, []byte("\ndata: "))
		card := ""
		if bytes.HasSuffix(head, []byte("event: effect")) {
			var e api.Effect
			if err := json.Unmarshal(data, &e); err != nil {
				return nil, err
			}
			card, effects = e.CardID, true
		} else if len(data) > 0 {
			var e trigger.Event
			if err := json.Unmarshal(data, &e); err != nil {
				return nil, err
			}
			card = e.CardID
			columns = columns || slices.Contains([]tracker.Kind{tracker.KindCreated, tracker.KindMoved, tracker.KindDeleted}, e.Kind)
		}
		if card != "" && !slices.Contains(cards, card) {
			cards = append(cards, card)
		}
	}
	var out []byte
	if len(cards) > liveCards {
		return []byte("event: reload\ndata:\n\n"), nil
	}
	if board != "" && len(cards) > 0 {
		parts, err := p.boardParts(c, board, cards, columns, effects)
		if err != nil {
			return nil, err
		}
		for _, part := range parts {
			out = appendNews(out, part.Event, part)
		}
	}
	if b, err := c.badge(); err == nil { // a card's change counts too: it may end a review
		out = appendNews(out, "attention", b)
	}
	return appendNews(out, "change", cards), nil
}

// livePart is a card, the header of a column or the numbers in the bar, to be put into a board.
type livePart struct {
	Event  string `json:"-"` // card, column or sums
	ID     string `json:"id"`
	Column string `json:"column,omitempty"`
	HTML   string `json:"html,omitempty"`
}

// boardParts returns cards of a board, and the headers of its columns and the numbers in the bar if
// these are wanted too.
func (p *Pages) boardParts(c *call, board string, cards []string, columns, sums bool) (parts []livePart, err error) {
	b, err := c.board(board, url.Values{"cards": {strings.Join(cards, ",")}, "sums": {strconv.FormatBool(sums)}})
	if err != nil {
		return nil, err
	}
	render := func(part livePart, name string, data any) {
		if err == nil {
			part.HTML, err = p.render("board", name, data)
		}
		parts = append(parts, part)
	}
	gone := make(map[string]bool)
	for _, id := range cards {
		gone[id] = true
	}
	for i := range b.Columns {
		column := &b.Columns[i]
		if columns {
			render(livePart{Event: "column", ID: column.ID}, "column-head", map[string]any{"Column": column, "Listens": b.Listens(column), "Board": b})
		}
		for j := range column.Cards {
			card := &column.Cards[j]
			render(livePart{Event: "card", ID: "card-" + card.ID, Column: column.ID}, "card", b.Face(card))
			delete(gone, card.ID)
		}
	}
	if sums {
		render(livePart{Event: "sums"}, "board-sums", b)
	}
	for id := range gone {
		parts = append(parts, livePart{Event: "card", ID: "card-" + id})
	}
	return parts, err
}

func appendNews(out []byte, event string, data any) []byte {
	text, err := json.Marshal(data)
	if err != nil {
		text = []byte(strconv.Quote(err.Error())) // can't happen: all are texts
	}
	out = append(append(append(out, "event: "...), event...), "\ndata: "...)
	return append(append(out, text...), "\n\n"...)
}
