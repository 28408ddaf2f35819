package githubtest

// SetLock locks or unlocks the conversation. While it is locked, the API rejects the comments of Apps, and of accounts
// without write access.
func (i *Issue) SetLock(by string, locked bool) {
	i.locked(by, func(by *account) { i.setLock(by, locked, "") })
}

// Locked reports whether the conversation is locked.
func (i *Issue) Locked() bool { return get(i, func() bool { return i.isLocked }) }

// LockReason returns why the conversation is locked, or "".
func (i *Issue) LockReason() string { return get(i, func() string { return i.lockReason }) }

func (i *Issue) setLock(by *account, locked bool, reason string) {
	if i.isLocked == locked {
		return
	}
	i.isLocked = locked
	i.lockReason = reason
	i.touch()
	if locked {
		i.remember(&past{kind: "LockedEvent", by: by})
		i.emit(by, "locked", nil)
		return
	}
	i.remember(&past{kind: "UnlockedEvent", by: by})
	i.emit(by, "unlocked", nil)
}

// changeLock needs push access.
func (c *call) changeLock() Answer {
	i := c.issue()
	c.needs(i.Repo, "write")
	i.setLock(c.by.account, c.Operation == "issues/lock", c.text("lock_reason", ""))
	return noContent()
}
