// SPDX-License-Identifier: Apache-2.0

using System.Text;

namespace Raft.Server.Logs;

/// <summary>Implements <c>--log-outputs</c>. A file is opened for each message, so that logrotate can rename or truncate it.</summary>
internal sealed class LogWriter(IReadOnlyList<string> outputs, TextWriter standardOutput) : TextWriter
{
    /// <summary>The process's umask restricts it further.</summary>
    private const UnixFileMode NewFileMode = (UnixFileMode)0b110_110_110;

    public override Encoding Encoding => Encoding.UTF8;

    /// <summary>Redirects the console logger. Returns false after printing an error if a file cannot be written.</summary>
    public static bool TryInstall(IReadOnlyList<string> outputs)
    {
        var writer = new LogWriter(outputs, Console.Out);
        Console.SetOut(writer);
        return outputs.All(output => writer.TryWrite(output, ""));
    }

    public override void Write(char value) => Write(value.ToString());

    public override void Write(string? value)
    {
        foreach (var output in outputs)
            _ = TryWrite(output, value);
    }

    private static void Append(string path, string? text)
    {
        using var file = AppendedFile.Open(path, NewFileMode);
        file.Write(Encoding.UTF8.GetBytes(text ?? ""));
    }

    private bool TryWrite(string output, string? text)
    {
        try
        {
            if (output is "default" or "stdout" or "/dev/stdout")
                standardOutput.Write(text);
            else if (output is "stderr" or "/dev/stderr" or "systemd/journal")
                Console.Error.Write(text);
            else
                Append(output, text);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Console.Error.Write($"--log-outputs: cannot write to '{output}': {error.Message}\n{text}");
            return false;
        }
    }
}
