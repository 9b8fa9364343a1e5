// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

/// <summary>A queue of bytes in a file, which takes at most half of the free space, and returns it once it is empty. Thread-safe.</summary>
internal sealed class Spool : IDisposable
{
    private readonly Lock _lock = new();
    private readonly FileStream _file;
    private readonly long _bytesMax;
    private long _written;
    private long _taken;

    public Spool(string directory)
    {
        // The file has no name while it holds data, so even a killed agent leaves nothing behind.
        using var folder = new ScratchFolder(directory);
        _file = new(Path.Combine(folder.Path, "revisions"), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
        _bytesMax = new DriveInfo(directory).AvailableFreeSpace / 2;
    }

    public bool TryAdd(byte[] bytes)
    {
        lock (_lock)
        {
            if (_written + bytes.Length > _bytesMax)
                return false;
            RandomAccess.Write(_file.SafeFileHandle, bytes, _written);
            _written += bytes.Length;
            return true;
        }
    }

    public byte[] Take(int length)
    {
        lock (_lock)
        {
            var bytes = new byte[length];
            if (RandomAccess.Read(_file.SafeFileHandle, bytes, _taken) != length)
                throw new EndOfStreamException();
            _taken += length;
            if (_taken == _written)
                RandomAccess.SetLength(_file.SafeFileHandle, _taken = _written = 0);
            return bytes;
        }
    }

    public void Dispose() => _file.Dispose();
}
