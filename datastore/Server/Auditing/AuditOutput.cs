// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Auditing;

/// <summary>The destination of the audit log. Any method can block. Not thread-safe.</summary>
internal sealed class AuditOutput(string name) : IDisposable
{
    private Stream? _stream;

    /// <summary>Appends whole lines. A file is opened for each call, so that logrotate can rename it without a signal.</summary>
    /// <exception cref="IOException">A file has received none of the lines.</exception>
    public void Write(ReadOnlySpan<byte> lines)
    {
        try
        {
            switch (_stream ??= Open())
            {
                case FileStream { CanSeek: true } file:
                    Append(file, lines);
                    Dispose();
                    break;
                case FileStream pipe:
                    pipe.Write(lines); // it stays open, because its reader would take a close for the end
                    break;
                default:
                    // The log writes a message in pieces, and holds this lock meanwhile.
                    lock (Console.Out)
                        _stream.Write(lines);
                    break;
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _stream?.Dispose();
        _stream = null;
    }

    private static void Append(FileStream file, ReadOnlySpan<byte> lines)
    {
        var end = file.Position;
        try
        {
            file.Write(lines);
        }
        catch when (file.Length > end)
        {
            file.SetLength(end); // a full disk has taken a part of a line
            throw;
        }
    }

    private Stream Open()
    {
        if (name is "stdout" or "/dev/stdout" or "-")
            return Console.OpenStandardOutput();
        if (name is "stderr" or "/dev/stderr")
            return Console.OpenStandardError();

        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(name, options);
    }
}
