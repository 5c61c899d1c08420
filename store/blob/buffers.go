package blob

import (
	"math/bits"
	"sync"
)

// minBufferBytes is the capacity of the smallest pooled buffer.
const minBufferBytes = 32 << 10

// buffers[i] holds buffers of minBufferBytes<<i, up to largeBytes. Fresh memory is expensive: it is
// cleared, faulted in and collected. The garbage collector empties the pools when the node idles.
var buffers [8]sync.Pool

func bufferClass(size int) int { return bits.Len(uint(max(size, 1)-1) / minBufferBytes) }

// takeBuffer returns an empty buffer with room for at least size bytes.
func takeBuffer(size int) *[]byte {
	if class := bufferClass(size); class < len(buffers) {
		if b, ok := buffers[class].Get().(*[]byte); ok {
			return b
		}
		size = minBufferBytes << class
	}
	b := make([]byte, 0, size)
	return &b
}

// returnBuffer lets a buffer from takeBuffer be used again.
func returnBuffer(b *[]byte) {
	if class := bufferClass(cap(*b)); class < len(buffers) && cap(*b) == minBufferBytes<<class {
		*b = (*b)[:0]
		buffers[class].Put(b)
	}
}
