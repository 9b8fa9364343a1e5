// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Disk;

/// <summary>
/// Abstracts the file operations in one directory that affect durability. Tests and the simulator implement it with fake disks that
/// simulate lost and torn writes. All methods report failures as an <see cref="IOException"/>.
/// </summary>
public interface IDisk
{
    /// <summary>Returns the names of the files in the directory, sorted.</summary>
    IReadOnlyList<string> List();

    /// <summary>Returns the file name to show in error messages. On a real disk, this is the full path.</summary>
    string Describe(string name);

    /// <summary>Creates a zero-filled file of the given length and reserves its disk space. Replaces any existing file.</summary>
    IDiskFile Create(string name, long lengthBytes);

    /// <summary>Opens an existing file for reading and writing.</summary>
    IDiskFile Open(string name);

    /// <summary>
    /// Renames a file and overwrites the destination if it exists. The change is durable after <see cref="SyncDirectory"/>.
    /// </summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file. The deletion is durable after <see cref="SyncDirectory"/>.</summary>
    void Delete(string name);

    /// <summary>Makes created, renamed and deleted directory entries durable.</summary>
    void SyncDirectory();
}

/// <summary>An open file. Not thread-safe.</summary>
public interface IDiskFile : IDisposable
{
    /// <summary>The current length in bytes.</summary>
    long LengthBytes { get; }

    /// <summary>Reads until the buffer is full or EOF is reached, and returns the number of bytes read.</summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>Writes all bytes. After an exception, any subset of the bytes may have been written.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Makes all writes and the file length durable.</summary>
    void Sync();

    /// <summary>Truncates or extends the file. Any added space is zero-filled.</summary>
    void SetLength(long lengthBytes);
}
