/** IDs of two peers. */
export const PEER = '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'
export const OTHER_PEER = '12D3KooWG7cNSH8CAfiCZ619K5XxHCrEMcZggvhF9M96EEBeVDo6'
