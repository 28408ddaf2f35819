package boardmem

// SingleProcess marks a store whose data no other process can use at the same time. A wrapper that forwards it skips
// the checks against other replicas.
func (*Store) SingleProcess() {}
