package parquetfile

const ChunkBuffer = chunkBuffer
