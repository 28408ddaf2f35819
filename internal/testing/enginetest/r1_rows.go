package enginetest

// Lane is the lane of bot1.
const Lane = "bot:bot1"
