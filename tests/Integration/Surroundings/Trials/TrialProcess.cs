// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.Json;
using Raft.Processes;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>
/// Runs a trial as the first process of new network, mount and process namespaces. Its only network interface is its own loopback, and
/// everything that it has started ends with it.
/// </summary>
internal static class TrialProcess
{
    public const string Command = "trial";

    private const string SetUpLine = "set up", OutcomesFile = "outcomes.json";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    /// <summary>The trial gets SIGKILL if unshare ends.</summary>
    private static readonly string[] Isolation = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];

    /// <summary>Returns why this machine cannot run trials, or null.</summary>
    public static async Task<string?> FindProblemAsync()
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
            return "trials need root on Linux, because each has its own namespaces";
        var (exitCode, output) = await Shell.TryAsync($"unshare {string.Join(' ', Isolation)} iptables -w -L");
        return exitCode == 0 ? null : $"cannot use iptables in new namespaces: {output.Trim()}";
    }

    /// <summary>Returns the name for a control group of the trial in this folder. The group is removed after the trial.</summary>
    public static string NameGroup(DirectoryInfo folder) => $"{folder.Parent!.Name}-{folder.Name}";

    /// <param name="folder">An empty folder, which keeps the logs.</param>
    /// <param name="onSetUp">Called when the members and the applications have started.</param>
    public static async Task<IReadOnlyList<ClientOutcome>> RunAsync(
        string condition, ServerProgram server, DirectoryInfo folder, Action onSetUp, CancellationToken stop)
    {
        var start = new ProcessStartInfo(
            "unshare", [.. Isolation, Environment.ProcessPath!, Command, condition, server.Name, server.Path, folder.FullName])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Optimizing the code of the trial and of the .NET application would take more CPU time than their few calls.
        start.Environment["DOTNET_TC_CallCounting"] = "0";
        foreach (var proxy in start.Environment.Keys.Where(IsProxy).ToList())
            start.Environment.Remove(proxy);

        using var process = Process.Start(start)!;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(Limit);
        using var killing = limit.Token.Register(() => process.Kill(entireProcessTree: true));
        var errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
        var hasStarted = await process.StandardOutput.ReadLineAsync(CancellationToken.None) == SetUpLine;
        if (hasStarted)
            onSetUp();
        await process.WaitForExitAsync(CancellationToken.None);
        var cause = limit.IsCancellationRequested ? $"no result after {Limit.TotalMinutes} minutes" : await errors;

        CpuGroup.Remove(NameGroup(folder));
        foreach (var data in folder.GetDirectories())
            data.Delete(recursive: true);
        stop.ThrowIfCancellationRequested();
        var file = Path.Combine(folder.FullName, OutcomesFile);
        return File.Exists(file)
            ? JsonSerializer.Deserialize<ClientOutcome[]>(await File.ReadAllTextAsync(file, stop))!
            : [ClientOutcome.OfBrokenTrial(hasStarted, $"{server.Path}: {cause.Trim()}")];

        static bool IsProxy(string variable) => variable.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The other side of <see cref="RunAsync"/>.</summary>
    public static async Task<int> ServeAsync(Condition condition, ServerProgram server, string folder)
    {
        if (Environment.ProcessId != 1)
            throw new InvalidOperationException("a trial changes the firewall and the mounts, so start it with `make surroundings`");

        var scene = new TrialScene(server, folder, condition.UsesTls);
        try
        {
            var trial = new Trial(condition, scene);
            await trial.SetUpAsync();
            Console.WriteLine(SetUpLine);
            await File.WriteAllTextAsync(Path.Combine(folder, OutcomesFile), JsonSerializer.Serialize(await trial.RunAsync()));
            return 0;
        }
        catch (Exception error)
        {
            await Console.Error.WriteLineAsync(error is TimeoutException or InvalidOperationException ? error.Message : $"{error}");
            return 1;
        }
        finally
        {
            scene.SaveLogs();
        }
    }
}
