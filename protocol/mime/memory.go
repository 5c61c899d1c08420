package mime

// SummarizeMemory estimates the most memory that Summarize takes for a message of rawBytes.
func SummarizeMemory(rawBytes int64) int64 { return min(128<<10+64*rawBytes, 24<<20) }

// HeaderMemory estimates the most memory that it takes to read a header of rawBytes, parse it and
// decode its fields. A line of two bytes is a Field of forty.
func HeaderMemory(rawBytes int64) int64 { return 32 * min(rawBytes, MaxSearchedHeaderBytes) }

// SearcherMemory estimates what a Searcher keeps between messages.
const SearcherMemory = 2 * wholePart
