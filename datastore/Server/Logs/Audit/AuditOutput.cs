// SPDX-License-Identifier: Apache-2.0

using Microsoft.Win32.SafeHandles;

namespace Raft.Server.Logs.Audit;

/// <summary>The destination of the audit log. Any method can block. Not thread-safe.</summary>
internal sealed class AuditOutput(string name) : IDisposable
{
    private readonly int _descriptor = name switch
    {
        "stdout" or "default" or "/dev/stdout" or "-" => 1,
        "stderr" or "systemd/journal" or "/dev/stderr" => 2,
        _ => 0,
    };

    private readonly AuditAppender _appender = new(name);
    private Stream? _stream;

    /// <summary>Appends whole lines. A file is opened for each call, so that logrotate can rename it without a signal.</summary>
    /// <param name="lines">After a failure, the lines that must be written again.</param>
    /// <exception cref="IOException">The destination is full or has failed.</exception>
    public void Write(ref ReadOnlySpan<byte> lines)
    {
        try
        {
            switch (_stream ??= Open())
            {
                case var console when _descriptor > 0:
                    // The log writes a message in pieces, and holds this lock meanwhile.
                    lock (Console.Out)
                        console.Write(lines);
                    break;
                case FileStream { CanSeek: true } file:
                    _appender.Append(file, ref lines);
                    Dispose();
                    break;
                case var pipe:
                    pipe.Write(lines); // it stays open, because its reader would take a close for the end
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

    /// <summary>The console's stream ignores that the reader of a pipe has left. A file needs it, because it shares the position.</summary>
    private Stream OpenConsole() =>
        !OperatingSystem.IsWindows() && new FileStream(new SafeFileHandle(_descriptor, ownsHandle: false), FileAccess.Write, 0)
            is { CanSeek: false } pipe ? pipe
        : _descriptor == 1 ? Console.OpenStandardOutput()
        : Console.OpenStandardError();

    private Stream Open() => _descriptor > 0 ? OpenConsole() : AppendedFile.Open(name, UnixFileMode.UserRead | UnixFileMode.UserWrite);
}
