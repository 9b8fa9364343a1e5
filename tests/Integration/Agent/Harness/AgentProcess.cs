// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Processes;

namespace Raft.Agent.Tests.Harness;

/// <summary>The real agent program, started as the operator starts it.</summary>
internal sealed class AgentProcess : IAsyncDisposable
{
    private readonly string _resultPath = Path.GetTempFileName();
    private readonly string _statusUrl = $"http://127.0.0.1:{FreePort.Take()}";

    public AgentProcess(AgentTask task, params KeyValuePair<string, string>[] environment)
        : this(ProgramPath, task, environment)
    {
    }

    public AgentProcess(string program, AgentTask task, params KeyValuePair<string, string>[] environment)
    {
        var json = AgentProtocol.Encode(task with { ResultPath = _resultPath, StatusUrl = _statusUrl });
        Process = ChildProcess.Start(program, [], [new(AgentProtocol.TaskVariable, json), .. environment]);
    }

    public static string ProgramPath => Path.Combine(AppContext.BaseDirectory, "Raft.Agent");

    public ChildProcess Process { get; }

    public async Task<AgentStatus?> TryReadStatusAsync()
    {
        Assert.False(Process.HasExited, Process.RecentOutput);
        try
        {
            using var http = new HttpClient();
            return AgentProtocol.TryDecodeStatus(await http.GetStringAsync(new Uri(_statusUrl + AgentProtocol.StatusPath)));
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public async Task<AgentResult> WaitForResultAsync()
    {
        await Until.TrueAsync("the agent exits", TimeSpan.FromMinutes(10), () => Task.FromResult(Process.HasExited));
        var result = AgentProtocol.TryDecodeResult(await File.ReadAllTextAsync(_resultPath));
        Assert.True(result is not null, Process.RecentOutput);
        Assert.Equal(result.Failure?.ExitCode ?? 0, Process.ExitCode);
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        File.Delete(_resultPath);
    }
}
