package web

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	background "github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Work that a page starts continues without that page. Such a task is a series of short steps, which call the API with
// the visitor's token. The request makes the first step, and its replica makes the others. A receipt has the progress,
// so every replica shows it. Without a recent step, the task shows as unfinished.

const (
	// taskPrefix begins the ids of the tasks' receipts.
	taskPrefix = "task/"
	// taskSilence is how long after its latest step a task counts as interrupted.
	taskSilence = 15 * time.Second
	// taskPatience is how long a step is repeated while the server is busy or the database is unreachable.
	taskPatience = 5 * time.Minute
)

// task is the progress of a bulk decision, an undo, or the deletion of a board.
type task struct {
	// ID is the same for the same work, so that a second start replaces an unfinished first one.
	ID string `json:"id"`
	// Doing names the work, and Progress says in words what Done and Total say.
	Doing    string `json:"doing"`
	Progress string `json:"progress"`
	Done     int    `json:"done"`
	Total    int    `json:"total"`
	// Result is set when the work has ended, and Halted if an error has ended it early.
	Result string `json:"result,omitempty"`
	Halted string `json:"halted,omitempty"`
	// ByMember lets members see and stop the task.
	ByMember bool `json:"by_member,omitempty"`
	// Again is the page that previews the rest of unfinished work. A bulk decision needs none, because it has a fixed list.
	Again string `json:"again,omitempty"`
	// Bulk is the id of a bulk decision, and Undo the sum of an undo's steps.
	Bulk string    `json:"bulk,omitempty"`
	Undo *undoPage `json:"undo,omitempty"`

	revision int64
	// Interrupted is set if no replica works on the task although it has no result.
	Interrupted bool `json:"-"`
}

// taskStep does a few seconds of a task's work, and updates the task. It can be repeated after an error.
type taskStep func(c *call, t *task) error

// taskRunner has the goroutines of a replica's tasks.
type taskRunner struct {
	ctx     context.Context
	cancel  context.CancelFunc
	mu      sync.Mutex // orders the start of a goroutine and Stop
	running sync.WaitGroup
}

func newTaskRunner() *taskRunner {
	r := &taskRunner{}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// Stop interrupts the work that pages have started, and waits for its current steps. The pages then show it as unfinished.
func (p *Pages) Stop() {
	p.tasks.mu.Lock()
	p.tasks.cancel()
	p.tasks.mu.Unlock()
	p.tasks.running.Wait()
}

// startTask makes a task's first step, and reports whether that has finished it. Otherwise the replica continues the
// task, and the caller must no longer use it. If the same work is in progress, nothing is started.
func (p *Pages) startTask(c *call, t *task, step taskStep) (finished bool, _ error) {
	if !c.canEdit() {
		return false, errReadOnly
	}
	earlier, err := p.readTask(c, t.ID)
	switch {
	case err != nil:
		return false, err
	case earlier != nil && earlier.Running():
		return false, nil
	case earlier != nil:
		t.revision = earlier.revision
	}
	t.ByMember = t.ByMember || c.isMember()
	worker := p.newCall(nil, c.WithContext(p.tasks.ctx))
	worker.api = p.client(c.Request, p.session(c.Request))
	worker.Me = c.Me
	if err := p.saveTask(worker, t); errors.Is(err, tracker.ErrConflict) { // another request has started it
		return false, nil
	} else if err != nil {
		return false, err
	}
	err = step(worker, t)
	rejected := err != nil && !isTransient(err)
	if rejected && earlier != nil && earlier.Interrupted { // the earlier work is still unfinished
		return false, errors.Join(err, p.haltTask(worker, t, err))
	}
	if rejected || t.Result != "" {
		return err == nil, errors.Join(err, p.deleteTask(worker, t))
	}
	if err := p.saveTask(worker, t); err != nil {
		p.Logger.Warn().Err(err).Str("tenant", c.Tenant).Msg("the progress of a page's work could not be stored")
	}
	p.continueTask(worker, t, step)
	return false, nil
}

var errReadOnly = &client.Error{Status: http.StatusForbidden, Problem: true, Detail: "you have read-only access: ask an editor or an admin"}

// continueTask makes the remaining steps in the background.
func (p *Pages) continueTask(worker *call, t *task, step taskStep) {
	p.tasks.mu.Lock()
	defer p.tasks.mu.Unlock()
	if p.tasks.ctx.Err() != nil {
		return
	}
	p.tasks.running.Go(background.Guard(&p.Logger, func() {
		err := p.runTask(worker, t, step)
		if err != nil && !errors.Is(err, tracker.ErrConflict) {
			err = p.haltTask(worker, t, err)
		}
		if err != nil && !errors.Is(err, tracker.ErrConflict) {
			p.Logger.Warn().Err(err).Str("tenant", worker.Tenant).Msg("the progress of a page's work could not be stored")
		}
	}))
}

// runTask returns tracker.ErrConflict if somebody has stopped the task, or has started it again.
func (p *Pages) runTask(worker *call, t *task, step taskStep) error {
	for t.Result == "" {
		if err := patiently(worker.Context(), func() error { return step(worker, t) }); err != nil {
			return err
		}
		if err := patiently(worker.Context(), func() error { return p.saveTask(worker, t) }); err != nil {
			return err
		}
		if err := worker.Context().Err(); err != nil && t.Result == "" {
			return err
		}
	}
	return nil
}

// patiently repeats a call that fails for a passing reason, for up to taskPatience.
func patiently(ctx context.Context, call func() error) error {
	for began := time.Now(); ; {
		err := call()
		if err == nil || !isTransient(err) || time.Since(began) > taskPatience {
			return err
		}
		if err := retry.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

func isTransient(err error) bool {
	if refused, ok := errors.AsType[*client.Error](err); ok {
		return refused.Status == http.StatusTooManyRequests || refused.Status >= http.StatusInternalServerError
	}
	return !errors.Is(err, tracker.ErrConflict)
}

// haltTask records why a task has ended early.
func (p *Pages) haltTask(worker *call, t *task, why error) error {
	refused, ok := errors.AsType[*client.Error](why)
	switch {
	case worker.Context().Err() != nil:
		t.Halted = "The server was stopped."
	case !ok:
		t.Halted = "The database did not respond."
	case refused.Status == http.StatusUnauthorized:
		t.Halted = "The session that started it has ended."
	default:
		t.Halted = refusal(refused)
	}
	return p.saveTask(worker, t)
}

func (p *Pages) saveTask(c *call, t *task) error {
	text, err := json.Marshal(t)
	if err != nil {
		return err
	}
	// With a ResourceID, the receipt stays for a day, as a bulk decision does.
	receipt := &trigger.Receipt{TenantID: c.Tenant, ID: taskPrefix + t.ID, Revision: t.revision + 1, ResourceID: t.ID, At: p.Store.Now(), Task: string(text)}
	if err := p.Store.Receipts().Save(context.WithoutCancel(c.Context()), receipt); err != nil {
		return err
	}
	t.revision++
	return nil
}

// deleteTask deletes a task's receipt, unless it has changed. Its replica stops when it can't save the next step.
func (p *Pages) deleteTask(c *call, t *task) error {
	err := p.Store.Receipts().Delete(context.WithoutCancel(c.Context()), c.Tenant, taskPrefix+t.ID, t.revision)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	return err
}

// readTask returns nil if the visitor has no such task.
func (p *Pages) readTask(c *call, id string) (*task, error) {
	receipt, err := p.Store.Receipts().Get(c.Context(), c.Tenant, taskPrefix+id)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return p.taskIn(c, receipt), nil
}

// taskIn returns a receipt's task, or nil if the visitor may not see it. Only admins see the tasks of the whole fleet.
func (p *Pages) taskIn(c *call, receipt *trigger.Receipt) *task {
	t := &task{revision: receipt.Revision}
	if json.Unmarshal([]byte(receipt.Task), t) != nil {
		return nil
	}
	ofOthers := c.isMember() && !t.ByMember
	ofFleet := c.Tenant == "" && c.Me.Role != trigger.RoleAdmin
	if ofOthers || ofFleet {
		return nil
	}
	t.Interrupted = t.Result == "" && (t.Halted != "" || p.Store.Now().Sub(receipt.At) > taskSilence)
	return t
}

// Running reports whether a replica works on the task.
func (t *task) Running() bool { return t.Result == "" && !t.Interrupted }

// taskList is the data of the template "tasks".
type taskList struct {
	// Items are the unfinished tasks, and the one that the address names.
	Items []*task
	// Watched is set if the address names a running task.
	Watched bool
	// Action is the page that the buttons post to.
	Action  string
	CanEdit bool
}

// Unfinished reports whether one of the tasks has no result.
func (l *taskList) Unfinished() bool {
	for _, t := range l.Items {
		if t.Result == "" {
			return true
		}
	}
	return false
}

// listTasks reads the tasks of the page's tenant, or those of the fleet.
func (p *Pages) listTasks(c *call, action string) (*taskList, error) {
	const pageSize = 10
	list := &taskList{Action: action, CanEdit: c.canEdit()}
	for after := taskPrefix; ; {
		receipts, err := p.Store.Receipts().Page(c.Context(), c.Tenant, after, pageSize)
		if err != nil {
			return nil, err
		}
		for i := range receipts {
			if after = receipts[i].ID; !strings.HasPrefix(after, taskPrefix) {
				return list, nil
			}
			list.add(p.taskIn(c, &receipts[i]), c.URL.Query().Get("task"))
		}
		if len(receipts) < pageSize {
			return list, nil
		}
	}
}

func (l *taskList) add(t *task, named string) {
	if t == nil || (t.Result != "" && t.ID != named) {
		return
	}
	l.Items = append(l.Items, t)
	l.Watched = l.Watched || (t.ID == named && t.Running())
}

// taskAddress returns the address at which a page shows a task's progress, and then its result.
func taskAddress(page, id string) string {
	path, query, _ := strings.Cut(page, "?")
	return path + "?" + strings.TrimPrefix(query+"&", "&") + "task=" + url.QueryEscape(id)
}

// taskAct stops the task that the form names, or continues an interrupted bulk decision.
func (p *Pages) taskAct(c *call, back string) (string, error) {
	if !c.canEdit() {
		return "", errReadOnly
	}
	for range retry.Attempts(c.Context()) {
		t, err := p.readTask(c, c.PostForm.Get("task"))
		switch {
		case err != nil:
			return "", err
		case t == nil:
			c.say("This work has already ended.")
			return back, nil
		case t.Result != "":
			c.say(t.Result)
			return back, nil
		case !c.PostForm.Has("stop") && t.Bulk != "":
			return p.continueBulk(c, t.Bulk, back)
		case !c.PostForm.Has("stop"):
			return t.Again, nil
		}
		if err := p.stopTask(c, t); !errors.Is(err, tracker.ErrConflict) { // after a conflict, it has made another step
			return back, err
		}
	}
	return "", formConflict("the work could not be stopped: retry")
}

func (p *Pages) stopTask(c *call, t *task) error {
	c.say(t.Doing + " was stopped. What it has done stays.")
	if t.Bulk != "" {
		if err := c.stopBulk(t.Bulk); err != nil {
			return err
		}
	}
	return p.deleteTask(c, t)
}
