// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Disk;

/// <summary>A directory whose files are opened only for reading, so that it can be on a read-only mount. It need not exist.</summary>
internal sealed class ReadOnlyDisk(string path) : IDisk
{
    private readonly RealDisk _disk = new(path);

    public IReadOnlyList<string> List() => Directory.Exists(path) ? _disk.List() : [];

    public string Describe(string name) => _disk.Describe(name);

    public IDiskFile Open(string name) => new ReadOnlyFile(File.OpenRead(Describe(name)));

    public IDiskFile Create(string name, long lengthBytes) => throw new NotSupportedException();

    public void Rename(string from, string to) => throw new NotSupportedException();

    public void Delete(string name) => throw new NotSupportedException();

    public void SyncDirectory() => throw new NotSupportedException();

    private sealed class ReadOnlyFile(FileStream file) : IDiskFile
    {
        public long LengthBytes => file.Length;

        public int Read(long offset, Span<byte> buffer)
        {
            file.Position = offset;
            return file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

        public void Sync() => throw new NotSupportedException();

        public void SetLength(long lengthBytes) => throw new NotSupportedException();

        public void Dispose() => file.Dispose();
    }
}
