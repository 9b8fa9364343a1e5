// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text;

namespace Raft.Processes;

/// <summary>A process started by a test. It is killed on disposal or when the test process exits.</summary>
public sealed class ChildProcess : IAsyncDisposable
{
    private const int RecentLines = 60;

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly StringBuilder _output = new();
    private readonly Action<string>? _onLine;

    private ChildProcess(ProcessStartInfo start, Action<string>? onLine)
    {
        _onLine = onLine;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Append(line.Data);
        _process.ErrorDataReceived += (_, line) => Append(line.Data);
        _process.Start();
        AppDomain.CurrentDomain.ProcessExit += KillAtExit;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public int ExitCode => _process.ExitCode;

    /// <summary>Everything that the process has written to its standard output and error so far.</summary>
    public string Output
    {
        get
        {
            lock (_output)
                return _output.ToString();
        }
    }

    /// <summary>The last lines of the output or, after a Go panic, the first lines of the panic message, which contain the cause.</summary>
    public string RecentOutput
    {
        get
        {
            var lines = Output.Split('\n');
            var panic = Array.FindIndex(lines, static line => line.StartsWith("panic", StringComparison.Ordinal));
            return string.Join('\n', panic >= 0 ? lines.Skip(panic).Take(RecentLines) : lines.TakeLast(RecentLines));
        }
    }

    /// <summary>The peak resident set size of the process, in bytes.</summary>
    public long PeakResidentBytes
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    /// <param name="program">The executable. A name without a directory is looked up in PATH.</param>
    /// <param name="arguments">The command-line arguments.</param>
    /// <param name="environment">Additional environment variables.</param>
    /// <param name="onLine">Called for each line of output.</param>
    public static ChildProcess Start(
        string program, IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>>? environment = null,
        Action<string>? onLine = null)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in environment ?? [])
            start.Environment[name] = value;
        return new ChildProcess(start, onLine);
    }

    /// <summary>Waits until the process exits, and returns its exit code.</summary>
    public async Task<int> WaitForExitAsync()
    {
        using var timeout = new CancellationTokenSource(ExitTimeout);
        await _process.WaitForExitAsync(timeout.Token);
        return _process.ExitCode;
    }

    /// <summary>Sends SIGKILL.</summary>
    public async Task KillAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        await WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public async Task<int> TerminateAsync()
    {
        await SendSignalAsync("TERM");
        return await WaitForExitAsync();
    }

    /// <summary>Sends SIGSTOP, and waits for its effect. Until one thread has received the signal, all others keep running.</summary>
    public async Task SuspendAsync()
    {
        await SendSignalAsync("STOP");
        using var timeout = new CancellationTokenSource(ExitTimeout);
        while (OperatingSystem.IsLinux() && !HasExited && !HasStoppedThread())
            await Task.Delay(TimeSpan.FromMilliseconds(1), timeout.Token);
    }

    /// <summary>Sends SIGCONT.</summary>
    public Task ResumeAsync() => SendSignalAsync("CONT");

    public async Task SendSignalAsync(string signal)
    {
        if (HasExited)
            return;
        // Use the built-in command, because minimal systems have no kill program.
        using var kill = Process.Start("/bin/sh", ["-c", $"kill -s {signal} {Id}"]);
        await kill.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        AppDomain.CurrentDomain.ProcessExit -= KillAtExit;
        await KillAsync();
        _process.Dispose();
    }

    private bool HasStoppedThread()
    {
        try
        {
            var states = Directory.GetDirectories($"/proc/{Id}/task").Select(static task => File.ReadAllText($"{task}/status"));
            return states.Any(static state => state.Contains("(stopped)", StringComparison.Ordinal));
        }
        catch (IOException)
        {
            return false; // a thread has just ended
        }
    }

    private void KillAtExit(object? sender, EventArgs exit)
    {
        if (!_process.HasExited)
            _process.Kill();
    }

    private void Append(string? line)
    {
        if (line is null)
            return;
        lock (_output)
            _output.AppendLine(line);
        _onLine?.Invoke(line);
    }
}
