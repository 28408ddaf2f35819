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
