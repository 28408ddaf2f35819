package handler

import (
	"context"
	"sync"
	"time"
)

// turns lets a replica send one request at a time for each tenant. Retries queue apart, so that a first attempt
// waits for at most one of them, however many cards make the handler hang.
type turns struct {
	requests, retries tenantLocks
}

// take waits for a request's turn, for at most some time. It returns nil if the turn has not come.
func (t *turns) take(ctx context.Context, tenantID string, isRetry bool, patience time.Duration) (end func()) {
	if !isRetry {
		return t.requests.lock(ctx, tenantID, patience)
	}
	deadline := time.Now().Add(patience)
	leaveRetries := t.retries.lock(ctx, tenantID, patience)
	if leaveRetries == nil {
		return nil
	}
	unlock := t.requests.lock(ctx, tenantID, time.Until(deadline))
	if unlock == nil {
		leaveRetries()
		return nil
	}
	return func() {
		unlock()
		leaveRetries()
	}
}

// tenantLocks has a lock for each tenant. Waiting requests keep their order.
type tenantLocks struct {
	mu       sync.Mutex
	byTenant map[string]*tenantLock
}

type tenantLock struct {
	held chan struct{}
	// users counts the requests that hold or await the lock. The last one deletes it.
	users int
}

// lock waits for a tenant's lock, for at most some time. It returns nil if it didn't get the lock.
func (l *tenantLocks) lock(ctx context.Context, tenantID string, patience time.Duration) (unlock func()) {
	lock := l.join(tenantID)
	unlock = func() {
		<-lock.held
		l.leave(tenantID, lock)
	}
	select {
	case lock.held <- struct{}{}:
		return unlock
	default:
	}
	select {
	case lock.held <- struct{}{}:
		return unlock
	case <-time.After(patience):
	case <-ctx.Done():
	}
	l.leave(tenantID, lock)
	return nil
}

func (l *tenantLocks) join(tenantID string) *tenantLock {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byTenant == nil {
		l.byTenant = make(map[string]*tenantLock)
	}
	if l.byTenant[tenantID] == nil {
		l.byTenant[tenantID] = &tenantLock{held: make(chan struct{}, 1)}
	}
	l.byTenant[tenantID].users++
	return l.byTenant[tenantID]
}

func (l *tenantLocks) leave(tenantID string, lock *tenantLock) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if lock.users--; lock.users == 0 {
		delete(l.byTenant, tenantID)
	}
}
