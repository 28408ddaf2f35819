package ops

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// WriteState says whether a change of a connected card has reached its tracker.
type WriteState string

// The states of a change. If its parts differ, the first of these that applies counts.
const (
	WriteFailed    WriteState = "failed"
	WritePending   WriteState = "pending"
	WriteBoardOnly WriteState = "board_only"
	WriteDone      WriteState = "written"
)

// WriteResult says what has become of a change of a connected card.
type WriteResult struct {
	State     WriteState `json:"state" enum:"failed,pending,board_only,written" doc:"if the parts of the change differ, the first of these that applies"`
	Text      string     `json:"text" doc:"the result of all parts, with the reasons"`
	BoardOnly []string   `json:"board_only,omitempty" doc:"each part that is only on the board, with the reason"`
}

// writeResults describes the events of one page.
type writeResults struct {
	reader *writestate.Reader
	// cursor is the tenant's cursor. It was read before rows, which has the events' write-back rows among others.
	cursor int64
	rows   []trigger.Effect
}

// of returns nil if the event has changed no connected card in triggerd.
func (w *writeResults) of(ctx context.Context, e *trigger.Event) (*WriteResult, error) {
	var write *trigger.Effect
	for i := range w.rows {
		if row := &w.rows[i]; row.EventSeq == e.Seq && row.Job() == trigger.JobWriteBack {
			write = row
		}
	}
	result, err := w.reader.Result(ctx, e, write, e.Seq == 0 || e.Seq > w.cursor)
	if err != nil {
		return nil, err
	}
	out := &WriteResult{State: WriteBoardOnly, BoardOnly: result.BoardOnly}
	var lead []string
	switch {
	case result.Failed:
		out.State = WriteFailed
		lead = []string{"the write to " + e.After.External.Tracker() + " failed" + wording.Colon(wording.LastError(write.Errors).Text())}
	case result.Pending:
		out.State = WritePending
		lead = []string{"not written to " + e.After.External.Tracker() + " yet"}
	case len(result.BoardOnly) > 0 && result.Written:
		lead = []string{"partly written to " + e.After.External.Tracker()}
	case len(result.BoardOnly) > 0:
	case result.Written:
		out.State = WriteDone
		lead = []string{"written to " + e.After.External.Tracker()}
	default:
		return nil, nil
	}
	out.Text = strings.Join(slices.Concat(lead, result.BoardOnly), "; ")
	return out, nil
}

// readWrites fills t.writes.
func (t *timeline) readWrites(ctx context.Context, tenantID string) (err error) {
	results := writeResults{reader: writestate.NewReader(t.store, tenantID), cursor: t.head.Cursor, rows: t.rows}
	t.writes = make(map[*trigger.Event]*WriteResult)
	for i := range t.events {
		e := &t.events[i]
		if t.writes[e], err = results.of(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// addWrites sets the Write of a log's entries, given the event with which each has changed a connected card.
func (x *Explainer) addWrites(ctx context.Context, tenantID string, events map[*LogEntry]*trigger.Event) error {
	if len(events) == 0 {
		return nil
	}
	head, err := readHead(ctx, x.store, tenantID)
	if err != nil {
		return err
	}
	results := writeResults{reader: writestate.NewReader(x.store, tenantID), cursor: head.Cursor}
	// The rows are found by their cards, because their ids have that of a connection, which may be deleted.
	q := trigger.EffectQuery{TenantID: tenantID, Limit: timelineEvents * len(events)}
	first := head.Seq
	for _, e := range events {
		q.CardIDs = append(q.CardIDs, e.CardID)
		first = min(first, e.Seq)
	}
	slices.Sort(q.CardIDs)
	q.CardIDs = slices.Compact(q.CardIDs)
	q.AfterID = trigger.EventID(tenantID, first)
	if results.rows, err = x.store.EffectList(ctx, q.Select(trigger.ViewSummary)); err != nil {
		return err
	}
	for entry, e := range events {
		if entry.Write, err = results.of(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// addWrite adds to the texts of an applied action what the card's tracker lacks of its change.
func (q *question) addWrite(ctx context.Context, entry *LogEntry) error {
	at := slices.IndexFunc(q.h.events, func(e trigger.Event) bool { return e.Action != nil && e.Action.Effect == entry.ID })
	if at < 0 || q.h.card == nil || q.h.card.External == nil {
		return nil
	}
	if err := q.addWrites(ctx, q.sub.TenantID, map[*LogEntry]*trigger.Event{entry: &q.h.events[at]}); err != nil {
		return err
	}
	if write := entry.Write; write != nil && write.State != WriteDone {
		entry.Short += "; " + write.Text
		entry.Sentence += " " + wording.Capital(write.Text) + "."
	}
	return nil
}
