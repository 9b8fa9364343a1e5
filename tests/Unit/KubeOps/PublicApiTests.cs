// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Runtime.CompilerServices;
using KubeOps.Abstractions.Builder;

namespace Raft.Operator.KubeOps.Tests;

/// <summary>
/// Verifies that the substitute exposes only members that also exist in KubeOps 13.1.2. The other operator projects can use only these
/// members, so they also compile against the published packages.
/// </summary>
/// <remarks>
/// <c>PublicApi.txt</c> lists these members. Compare each line that you add with the KubeOps source. UPDATE_API=1 rewrites the file.
/// </remarks>
public sealed class PublicApiTests
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    [Fact]
    public void The_public_API_matches_the_approved_baseline()
    {
        var file = Path.Combine(ProjectFolder(), "PublicApi.txt");
        var actual = typeof(IOperatorBuilder).Assembly.GetExportedTypes().SelectMany(Describe).Order(StringComparer.Ordinal).ToList();
        if (Environment.GetEnvironmentVariable("UPDATE_API") == "1")
            File.WriteAllLines(file, actual);

        Assert.Equal(File.ReadAllLines(file), actual);
    }

    [Fact]
    public void Only_tests_can_access_internal_members()
    {
        var friends = typeof(IOperatorBuilder).Assembly.GetCustomAttributes<InternalsVisibleToAttribute>().Select(friend => friend.AssemblyName);

        Assert.Equal(["Raft.Operator.KubeOps.Tests"], friends);
    }

    private static IEnumerable<string> Describe(Type type)
    {
        if (type.IsEnum)
            return Enum.GetNames(type).Select(name => $"{type.FullName}.{name} = {Convert.ToInt64(Enum.Parse(type, name), null)}");
        if (typeof(Delegate).IsAssignableFrom(type))
            return [$"{type.FullName}: {type.GetMethod("Invoke")}"];
        return type.GetMembers(Declared)
            .Where(member => member.GetCustomAttribute<CompilerGeneratedAttribute>() is null && member is not MethodInfo { IsSpecialName: true })
            .Select(member => $"{type.FullName}: {member}")
            .Append(type.FullName!);
    }

    private static string ProjectFolder([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;
}
