package tracker

// setLock locks or unlocks the card's conversation, unless lock is nil.
func (c *Card) setLock(lock *bool, reason string) {
	if lock == nil || *lock == c.Locked {
		return
	}
	c.Locked = *lock
	c.LockReason = ""
	if c.Locked {
		c.LockReason = reason
	}
}

// ChangesLock reports whether the event locked or unlocked the card, whatever its kind is.
func (e *BoardEvent) ChangesLock() bool {
	return e.Before != nil && e.After != nil && e.Before.Locked != e.After.Locked
}
